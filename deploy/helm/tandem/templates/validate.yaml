{{- /* Rules that span several values, or that need a better message than the schema can give. */ -}}
{{- $config := .Values.config -}}
{{- if not .Values.image.repository -}}
  {{- fail "image.repository is required: build deploy/Dockerfile and push the image to your registry" -}}
{{- end -}}
{{- if or ($config.web).listen_address ($config.storage).path -}}
  {{- fail "remove config.web.listen_address and config.storage.path: the chart sets them" -}}
{{- end -}}
{{- if ($config.web).senders_listen_address -}}
  {{- fail "remove config.web.senders_listen_address: sendersPort sets it, and adds the port to the Services" -}}
{{- end -}}
{{- if hasKey .Values.files "tandem.yaml" -}}
  {{- fail "files cannot contain tandem.yaml: put its contents under config" -}}
{{- end -}}
{{- range $section := list "alerts" "web" -}}
  {{- $file := dig $section "config_file" "" $config -}}
  {{- if and $file (not (regexMatch "[/$]" $file)) (not (hasKey $.Values.files $file)) -}}
    {{- fail (printf "config.%s.config_file is %q, which is not in files" $section $file) -}}
  {{- end -}}
{{- end -}}

{{- if eq .Values.mode "split" -}}
  {{- if ne (dig "stream" "driver" "" $config) "kafka" -}}
    {{- fail "mode split needs config.stream.driver: kafka, because pods cannot share the embedded log" -}}
  {{- end -}}
  {{- if ne (dig "lease" "driver" "" $config) "redis" -}}
    {{- fail "mode split needs config.lease.driver: redis, because pods cannot share the embedded leases" -}}
  {{- end -}}
{{- end -}}

{{- if (.Values.ingress).enabled -}}
  {{- $hosts := .Values.ingress.hosts | default list -}}
  {{- if not (or $hosts .Values.ingress.sendersHosts) }}{{ fail "ingress.enabled needs ingress.hosts" }}{{ end -}}
  {{- range .Values.ingress.sendersHosts -}}
    {{- if not $.Values.sendersPort }}{{ fail "ingress.sendersHosts needs sendersPort" }}{{ end -}}
    {{- if has . $hosts }}{{ fail (print . " is in both ingress.hosts and ingress.sendersHosts") }}{{ end -}}
  {{- end -}}
  {{- if and $hosts (not (include "tandem.ingressRoutes" . | fromJsonArray)) -}}
    {{- fail "ingress.expose names nothing that runs" -}}
  {{- end -}}
{{- end -}}

{{- include "tandem.requireLogin" . -}}

{{- $partitions := include "tandem.partitions" . | int -}}
{{- range include "tandem.components" . | fromJsonArray -}}
  {{- if eq (int .sendersPort) (int .port) }}{{ fail (printf "sendersPort is already the port of %s" .name) }}{{ end -}}
  {{- $replicas := int .replicas -}}
  {{- $idle := "%s.%s is %d, but config.stream.partitions is %d: the extra pods would be idle" -}}
  {{- if and .partitioned (gt $replicas $partitions) -}}
    {{- fail (printf $idle .command "replicas" $replicas $partitions) -}}
  {{- end -}}
  {{- if .autoscaling.enabled -}}
    {{- $max := .autoscaling.maxReplicas | default $partitions | int -}}
    {{- if and .partitioned (gt $max $partitions) -}}
      {{- fail (printf $idle .command "autoscaling.maxReplicas" $max $partitions) -}}
    {{- end -}}
    {{- if or (lt $replicas 1) (gt $replicas $max) -}}
      {{- fail (printf "%s.replicas must be between 1 and autoscaling.maxReplicas (%d)" .command $max) -}}
    {{- end -}}
    {{- if and .partitioned (not $.Values.keda.prometheusUrl) -}}
      {{- fail (printf "%s.autoscaling needs keda.prometheusUrl, where KEDA reads the lag" .command) -}}
    {{- end -}}
  {{- end -}}
{{- end -}}
