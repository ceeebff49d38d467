{{- /*
The hook runs before Helm changes anything, so a refusal leaves the release as it is. It stops no pod: the backup belongs
between the stop and the migration. The embedded log needs no hook, because `tandem up` migrates it. With
--reuse-values from an earlier chart, the key migration is missing.
*/ -}}
{{- $migration := .Values.migration | default dict }}
{{- if and (dig "enabled" true $migration) (eq (dig "stream" "driver" "" .Values.config) "kafka") }}
{{- $name := print (include "tandem.fullname" .) "-migrate" }}
{{- $selector := set (include "tandem.selector" . | fromYaml) "app.kubernetes.io/component" "migrate" }}
{{- /* A further container would keep the Job from ending, and the services' flags need not fit the command. */}}
{{- $pod := mergeOverwrite (omit (deepCopy .Values.pod) "extraContainers" "extraArgs") ($migration.pod | default dict) }}
{{- $component := dict "command" "migrate" "name" $name "selector" $selector "persistence" dict "pod" $pod }}
{{- $hook := dict "helm.sh/hook" "pre-upgrade" "helm.sh/hook-delete-policy" "before-hook-creation,hook-succeeded" }}
{{- $before := merge (dict "helm.sh/hook-weight" "-1") $hook }}
# The release's own Secret still has the previous configuration.
apiVersion: v1
kind: Secret
metadata:
  {{- include "tandem.metadata" (list . (print $name "-config") $selector) | nindent 2 }}
  annotations: {{- toYaml $before | nindent 4 }}
data: {{- include "tandem.files" . | nindent 2 }}
{{- if and .Values.networkPolicy.enabled .Values.networkPolicy.egress }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  {{- include "tandem.metadata" (list . $name $selector) | nindent 2 }}
  annotations: {{- toYaml $before | nindent 4 }}
spec:
  podSelector:
    matchLabels: {{- toYaml $selector | nindent 6 }}
  policyTypes: [Egress]
  egress:
    - ports:
        - { protocol: UDP, port: 53 }
        - { protocol: TCP, port: 53 }
    {{- toYaml .Values.networkPolicy.egress | nindent 4 }}
{{- end }}
---
apiVersion: batch/v1
kind: Job
metadata:
  {{- include "tandem.metadata" (list . $name $selector) | nindent 2 }}
  annotations: {{- toYaml $hook | nindent 4 }}
spec:
  # A retry would go on waiting after Helm has given up, and might migrate the log when nobody expects it.
  backoffLimit: 0
  template: {{- include "tandem.pod" (list . $component) | nindent 4 }}
{{- end }}
