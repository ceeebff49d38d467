{{- $rule := .Values.prometheusRule }}
{{- if hasKey $rule "enabled" | ternary $rule.enabled $rule.file }}
{{- $shipped := .Files.Get "generated/tandem.rules.yml" }}
{{- /* The console serves the runbook. Only the pods know the value of a variable in its address. */}}
{{- $config := include "tandem.config" . | fromYaml }}
{{- $url := $config.web.external_url | default "" }}
{{- if and $url (not (contains "${" $url)) (ne (dig "console" "mode" "" $config) "disabled") }}
{{- $shipped = replace "runbook: docs/" (printf "runbook: %s/docs/" (trimSuffix "/" $url)) $shipped }}
{{- end }}
{{- $parsed := $rule.file | default $shipped | fromYaml }}
{{- if not $parsed.groups }}
{{- fail (print "prometheusRule.file must be the text of a rule file, as --set-file gives it: " ($parsed.Error | default "it has no groups")) }}
{{- end }}
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata: {{- include "tandem.metadata" (list . (include "tandem.fullname" .) $rule.labels) | nindent 2 }}
spec:
  groups: {{- toYaml $parsed.groups | nindent 4 }}
{{- end }}
