{{- /* Whoever brings an account of their own also decides what it may do. */}}
{{- if and (include "tandem.readsRules" .) .Values.serviceAccount.create }}
{{- $namespaces := .Values.config.rollup.kubernetes.rule_namespace_selector }}
{{- $isWide := kindIs "map" $namespaces }}
{{- $kind := $isWide | ternary "ClusterRole" "Role" }}
{{- /* Releases with one name in two namespaces must not share a ClusterRole. */}}
{{- $name := print (include "tandem.fullname" .) "-rules" ($isWide | ternary (print "." .Release.Namespace) "") }}
{{- $metadata := include "tandem.metadata" (list . $name dict) | fromYaml }}
{{- if $isWide }}{{ $_ := unset $metadata "namespace" }}{{ end }}
apiVersion: rbac.authorization.k8s.io/v1
kind: {{ $kind }}
metadata: {{- toYaml $metadata | nindent 2 }}
rules:
  - { apiGroups: [monitoring.coreos.com], resources: [prometheusrules], verbs: [list, watch] }
  {{- if or ($namespaces).matchLabels ($namespaces).matchExpressions }}
  - { apiGroups: [''], resources: [namespaces], verbs: [list, watch] }
  {{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: {{ $kind }}Binding
metadata: {{- toYaml $metadata | nindent 2 }}
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: {{ $kind }}, name: {{ quote $name }} }
subjects:
  - kind: ServiceAccount
    name: {{ include "tandem.serviceAccount" . | quote }}
    namespace: {{ .Release.Namespace | quote }}
{{- end }}
