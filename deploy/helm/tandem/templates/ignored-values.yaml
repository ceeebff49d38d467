{{- /* A value that would have no effect is an error. Each rule says when it holds, for which values, and why. */ -}}
{{- $values := .Values -}}
{{- $isSplit := eq $values.mode "split" -}}
{{- $services := list "ingest" "dedup" "rollup" "forward" "alerts" "console" -}}
{{- $running := list -}}
{{- range include "tandem.components" . | fromJsonArray }}{{ $running = append $running .command }}{{ end -}}
{{- $hasLagScaler := false -}}
{{- range list "dedup" "rollup" "forward" -}}
  {{- $hasLagScaler = or $hasLagScaler (hasKey (get $values .).autoscaling "enabled") -}}
{{- end -}}

{{- /* A switch that says enabled: false may keep its settings. One that is not mentioned has been forgotten. */ -}}
{{- $rules := list
  (list (not $isSplit) (print (join ".pod " $services) ".pod" | splitList " ") "needs mode: split; use pod instead")
  (list (not $isSplit) (concat $services (list "keda" "podDisruptionBudget")) "needs mode: split")
  (list (ne (dig "stream" "driver" "" $values.config) "kafka") (list "migration.pod") "needs config.stream.driver: kafka")
  (list $isSplit (list "persistence") "needs mode: single")
  (list (not (has "rollup" $running)) (list "rollup") "needs rule files or federation selectors in config.rollup")
  (list (not (has "forward" $running)) (list "forward") "needs config.forward.targets")
  (list (not (has "alerts" $running)) (list "alerts") "needs config.alerts.config_file")
  (list (not (has "console" $running)) (list "console") "has no effect with config.console.mode: disabled")
  (list (not $values.persistence.enabled) (list "persistence") "needs persistence.enabled: true")
  (list $values.persistence.existingClaim (list "persistence.size" "persistence.storageClass") "has no effect with persistence.existingClaim")
  (list (not $hasLagScaler) (list "keda") "needs autoscaling.enabled: true for dedup, rollup or forward")
  (list (not $values.serviceAccount.create) (list "serviceAccount.annotations") "needs serviceAccount.create: true")
  (list (eq (include "tandem.probeProtocol" $values) "TCP") (list "probes.httpHeaders") "needs probes.protocol: HTTP or HTTPS")
  (list (and ($values.ingress).sendersHosts (not ($values.ingress).hosts)) (list "ingress.expose") "needs ingress.hosts")
  (list (not (or $values.prometheusRule.file (hasKey $values.prometheusRule "enabled"))) (list "prometheusRule") "needs prometheusRule.enabled")
-}}
{{- range list "ingress" "serviceMonitor" "networkPolicy" "alerts.persistence" "ingest.autoscaling" "dedup.autoscaling" "rollup.autoscaling" "forward.autoscaling" -}}
  {{- $switch := $values -}}
  {{- range splitList "." . }}{{ $switch = get $switch . | default dict }}{{ end -}}
  {{- $rules = append $rules (list (not (hasKey $switch "enabled")) (list .) (printf "needs %s.enabled" .)) -}}
{{- end -}}

{{- /*
The replicas have no default in values.yaml, so that alerts.replicas: 2 is noticed too. Values that name those of all
services are a copy of an earlier values.yaml, or come from --reuse-values.
*/ -}}
{{- $defaults := .Files.Get "conditional-defaults.yaml" | fromYaml -}}
{{- $isCopy := true -}}
{{- range $services }}{{ $isCopy = and $isCopy (hasKey (get $values .) "replicas") }}{{ end -}}
{{- range $isCopy | ternary $services list -}}
  {{- $_ := merge $defaults (dict . (dict "replicas" (include "tandem.defaultReplicas" . | int))) -}}
{{- end -}}

{{- $problems := list -}}
{{- range $path := include "tandem.changedValues" (list "" (omit $values "config" "files" "global") $defaults) | splitList "\n" | compact -}}
  {{- $reason := "" -}}
  {{- range $rule := $rules -}}
    {{- range index $rule 1 -}}
      {{- if and (first $rule) (not $reason) (hasPrefix (print . ".") (print $path ".")) }}{{ $reason = last $rule }}{{ end -}}
    {{- end -}}
  {{- end -}}
  {{- if $reason }}{{ $problems = append $problems (print $path " " $reason) }}{{ end -}}
{{- end -}}
{{- if $problems }}{{ fail (print "these values would be ignored:\n  " (join "\n  " $problems)) }}{{ end -}}

{{- /*
Takes a list of a prefix, values and their defaults. Returns a line with the path of each value that differs from its
default. What is empty or false asks for nothing, and does not count.
*/ -}}
{{- define "tandem.changedValues" -}}
{{- $prefix := first . -}}
{{- $defaults := last . | default dict -}}
{{- range $key, $value := index . 1 -}}
  {{- if kindIs "map" $value -}}
    {{- include "tandem.changedValues" (list (print $prefix $key ".") $value (get $defaults $key)) -}}
  {{- else if and (or $value (eq (toJson $value) "0")) (ne (toJson $value) (toJson (get $defaults $key))) -}}
    {{- print $prefix $key "\n" -}}
  {{- end -}}
{{- end -}}
{{- end -}}
