{{/*
The paths of each part, as JSON. A prefix of / would also publish the writes, /metrics and /federate of the single pod.
Writes are remote write and OTLP, also under the paths of the stores that senders come from.
*/}}
{{- define "tandem.ingressPaths" -}}
{{- $writes := dict "/insert" "Prefix" "/workspaces" "Prefix" -}}
{{- range list "/api/v1/write" "/api/v1/push" "/api/prom/push" "/api/v1/receive" "/prometheus/api/v1/write"
  "/prometheus/api/v1/push" "/v1/metrics" "/otlp/v1/metrics" "/api/v1/otlp/v1/metrics" -}}
  {{- $_ := set $writes . "Exact" -}}
{{- end -}}
{{- dict
  "console" (dict "/" "Exact" "/console" "Prefix" "/api/v1/console" "Prefix" "/docs" "Prefix")
  "alerts" (dict "/api/v2" "Prefix")
  "postedAlerts" (dict "/api/v2/alerts" "Exact")
  "writes" $writes
  | toJson -}}
{{- end }}

{{/* Takes a list of the root context and a map that is true for the parts to serve. Returns their routes as JSON. */}}
{{- define "tandem.routesOf" -}}
{{- $expose := last . -}}
{{- $paths := include "tandem.ingressPaths" . | fromJson -}}
{{- $routes := list -}}
{{- range $component := include "tandem.components" (first .) | fromJsonArray -}}
  {{- range $part := has "alerts" .serves | ternary (append .serves "postedAlerts") .serves -}}
    {{- $service := dict "name" $component.name "port" (dict "name" "http") -}}
    {{- if eq $part "postedAlerts" -}}
      {{- $service = dict "name" (print $component.name "-headless") "port" (dict "name" "senders") -}}
    {{- else if and (eq $part "writes") $component.sendersService -}}
      {{- $service = dict "name" $component.sendersService "port" (dict "name" "senders") -}}
    {{- end -}}
    {{- range $path, $type := get $expose $part | empty | ternary dict (get $paths $part) -}}
      {{- $routes = append $routes (dict "path" $path "pathType" $type "backend" (dict "service" $service)) -}}
    {{- end -}}
  {{- end -}}
{{- end -}}
{{- toJson $routes -}}
{{- end }}

{{/* The routes of ingress.hosts, as a JSON list. */}}
{{- define "tandem.ingressRoutes" -}}
{{- $expose := dict "console" true "alerts" true -}}
{{- range $part, $isExposed := .Values.ingress.expose }}{{ $_ := set $expose $part $isExposed }}{{ end -}}
{{- include "tandem.routesOf" (list . $expose) -}}
{{- end }}

{{/* The URL of the first host of the Ingress that is no wildcard, or nothing. */}}
{{- define "tandem.ingressUrl" -}}
{{- $ingress := .Values.ingress | default dict -}}
{{- $url := "" -}}
{{- range $host := $ingress.hosts -}}
  {{- if and $ingress.enabled (not $url) (not (hasPrefix "*" $host)) -}}
    {{- $url = print "http://" $host -}}
    {{- range $ingress.tls -}}
      {{- $covered := .hosts | default $ingress.hosts -}}
      {{- if or (has $host $covered) (has (regexReplaceAll `^[^.]+` $host "*") $covered) -}}
        {{- $url = print "https://" $host -}}
      {{- end -}}
    {{- end -}}
  {{- end -}}
{{- end -}}
{{- $url -}}
{{- end }}
