{{- $ingress := .Values.ingress | default dict }}
{{- if $ingress.enabled }}
{{- $routes := include "tandem.ingressRoutes" . | fromJsonArray }}
{{- $sendersRoutes := include "tandem.routesOf" (list . (dict "writes" true "postedAlerts" true)) | fromJsonArray }}
{{- $sendersHosts := $ingress.sendersHosts | default list }}
{{- $hosts := concat ($ingress.hosts | default list) $sendersHosts }}
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  {{- include "tandem.metadata" (list . (include "tandem.fullname" .) dict) | nindent 2 }}
  {{- with $ingress.annotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  {{- with $ingress.className }}
  ingressClassName: {{ quote . }}
  {{- end }}
  {{- with $ingress.tls }}
  tls:
    {{- range . }}
    - {{ merge (deepCopy .) (dict "hosts" $hosts) | toJson }}
    {{- end }}
  {{- end }}
  rules:
    {{- range $hosts }}
    - host: {{ quote . }}
      http:
        paths: {{- has . $sendersHosts | ternary $sendersRoutes $routes | toYaml | nindent 10 }}
    {{- end }}
{{- end }}
