{{- $rule := .Values.prometheusRule }}
{{- if hasKey $rule "enabled" | ternary $rule.enabled $rule.file }}
{{- $parsed := $rule.file | default (.Files.Get "generated/tandem.rules.yml") | fromYaml }}
{{- if not $parsed.groups }}
{{- fail (print "prometheusRule.file must be the text of a rule file, as --set-file gives it: " ($parsed.Error | default "it has no groups")) }}
{{- end }}
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata: {{- include "tandem.metadata" (list . (include "tandem.fullname" .) $rule.labels) | nindent 2 }}
spec:
  groups: {{- toYaml $parsed.groups | nindent 4 }}
{{- end }}
