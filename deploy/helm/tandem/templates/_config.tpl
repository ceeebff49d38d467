{{/* The text of tandem.yaml: config, and the chart's defaults for what it leaves out. */}}
{{- define "tandem.config" -}}
{{- $config := deepCopy .Values.config -}}
{{- $_ := set $config "storage" (set ($config.storage | default dict) "path" "/var/lib/tandem") -}}
{{- $web := dict "allowed_hosts" (include "tandem.hosts" . | fromJsonArray) -}}
{{- with ($config.web).allowed_hosts }}{{ $_ := set $config.web "allowed_hosts" (concat $web.allowed_hosts . | uniq) }}{{ end -}}
{{- with .Values.sendersPort }}{{ $_ := set $web "senders_listen_address" (printf ":%d" (int .)) }}{{ end -}}
{{- if dig "expose" "console" true (.Values.ingress | default dict) -}}
  {{- with include "tandem.ingressUrl" . }}{{ $_ := set $web "external_url" . }}{{ end -}}
{{- end -}}
{{- range $section, $defaults := dict "web" $web "reload" (dict "poll_interval" "5s") -}}
  {{- range $key, $value := get $config $section | default dict }}{{ $_ := set $defaults $key $value }}{{ end -}}
  {{- $_ := set $config $section $defaults -}}
{{- end -}}
{{- toYaml $config }}
{{ end }}

{{/*
Takes a list of the root context and a component. Returns a checksum of what its pods read only when they start. Tandem
reloads the files of rollup and alerts by itself, so a file counts only if something else names it.
*/}}
{{- define "tandem.checksum" -}}
{{- $root := first . -}}
{{- $text := include "tandem.config" $root -}}
{{- $config := fromYaml $text -}}
{{- $isPolled := regexMatch "[1-9]" (toString $config.reload.poll_interval) -}}
{{- $mentions := list (omit $config "rollup" "alerts") (last .).pod | toJson -}}
{{- range $name, $contents := $root.Values.files -}}
  {{- if or (not $isPolled) (contains $name $mentions) }}{{ $text = print $text $name $contents }}{{ end -}}
{{- end -}}
{{- sha256sum $text -}}
{{- end }}

{{/* The files in /etc/tandem/config, as the data of a Secret. */}}
{{- define "tandem.files" -}}
tandem.yaml: {{ include "tandem.config" . | b64enc | quote }}
{{- range $name, $text := .Values.files }}
{{ quote $name }}: {{ b64enc $text | quote }}
{{- end }}
{{- end }}

{{/* `tandem alerts` takes its log settings from Alertmanager's flags. The probes and the Ingress expect no route prefix. */}}
{{- define "tandem.alertsArgs" -}}
- --cluster.peer-name=$(POD_NAME)
- --web.route-prefix=/
{{- range $key, $value := .log }}
- {{ include "tandem.flag" (list (print "log." $key) $value) }}
{{- end }}
{{- end }}

{{/* Takes a list of a flag's name and a value from tandem.yaml, whose ${NAME} is $(NAME) to Kubernetes. */}}
{{- define "tandem.flag" -}}
{{- printf "--%s=%s" (first .) (regexReplaceAll `\$\{(\w+)\}` (last .) "$$(${1})") | quote -}}
{{- end }}

{{/* A JSON list of the names that lead to the pods: those of the Ingress, and each Service's in all forms. */}}
{{- define "tandem.hosts" -}}
{{- $hosts := (.Values.ingress).enabled | empty | ternary list (.Values.ingress).hosts | default list -}}
{{- $domains := list "" (print "." .Release.Namespace) (printf ".%s.svc" .Release.Namespace)
  (printf ".%s.svc.%s" .Release.Namespace (.Values.clusterDomain | default "cluster.local")) -}}
{{- range include "tandem.components" . | fromJsonArray -}}
  {{- $names := list .name -}}
  {{- if .stateful }}{{ $names = concat $names (list (print .name "-headless") (print "*." .name "-headless")) }}{{ end -}}
  {{- with .sendersService }}{{ $names = append $names . }}{{ end -}}
  {{- range $name := $names }}{{ range $domains }}{{ $hosts = append $hosts (print $name .) }}{{ end }}{{ end -}}
{{- end -}}
{{- toJson $hosts -}}
{{- end }}
