{{- $monitor := .Values.serviceMonitor }}
{{- if $monitor.enabled }}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata: {{- include "tandem.metadata" (list . (include "tandem.fullname" .) $monitor.labels) | nindent 2 }}
spec:
  selector:
    matchLabels:
      {{- include "tandem.selector" . | nindent 6 }}
      # Headless Services lack this label, so no pod is scraped twice.
      tandem/scrape: 'true'
  endpoints: {{- list (mergeOverwrite (dict "port" "http" "path" "/metrics") ($monitor.endpoint | default dict)) | toYaml | nindent 4 }}
{{- end }}
