{{/* Takes the values. Returns config.web.config_file as JSON if it is in files. The chart cannot see into a Secret. */}}
{{- define "tandem.webFile" -}}
{{- $name := (.config.web).config_file | default "" | clean | trimPrefix "/etc/tandem/config/" -}}
{{- if hasKey .files $name }}{{ get .files $name | fromYaml | toJson }}{{ end -}}
{{- end }}

{{/*
Takes the values. It is not empty if Tandem asks for a password or verifies a certificate. A file that the chart cannot
see may hold only TLS settings, so it counts once config.web.steering_users names one of its users.
*/}}
{{- define "tandem.hasLogin" -}}
{{- with include "tandem.webFile" . -}}
  {{- $file := fromJson . -}}
  {{- $clientAuth := ($file.tls_server_config).client_auth_type | default "" -}}
  {{- if or $file.basic_auth_users (eq $clientAuth "RequireAndVerifyClientCert") }}true{{ end -}}
{{- else -}}
  {{- if and (.config.web).config_file (.config.web).steering_users }}true{{ end -}}
{{- end -}}
{{- end }}

{{/* Fails if the Ingress or a Service would publish the console or the alerts API without a login. */}}
{{- define "tandem.requireLogin" -}}
{{- $ingress := .Values.ingress | default dict -}}
{{- $service := .Values.service -}}
{{- $isIngressOpen := and $ingress.enabled $ingress.hosts (not $ingress.loginInFront) -}}
{{- $isServiceOpen := and (ne $service.type "ClusterIP") (not .Values.sendersPort) (not $service.loginInFront) -}}
{{- if not (include "tandem.hasLogin" .Values) -}}
  {{- range $component := include "tandem.components" . | fromJsonArray -}}
    {{- range $part := without .serves "writes" -}}
      {{- if and $isIngressOpen (dig "expose" $part true $ingress) -}}
        {{- include "tandem.failWithoutLogin" (list "ingress" "ingress: { expose: { console: false, alerts: false, writes: true } }") -}}
      {{- end -}}
      {{- if and $isServiceOpen (has "writes" $component.serves) -}}
        {{- include "tandem.failWithoutLogin" (list "service" "sendersPort: 9470") -}}
      {{- end -}}
    {{- end -}}
  {{- end -}}
{{- end -}}
{{- end }}

{{/* Takes a list of the value that publishes, which is ingress or service, and the values that admit only senders. */}}
{{- define "tandem.failWithoutLogin" -}}
{{- list
  (printf "the %s would publish the console or the alerts API without a login. Set one of these:" (first . | title))
  "config: { web: { config_file: web.yml, steering_users: [admin] } }  # with basic_auth_users in that file"
  (printf "%s: { loginInFront: true }  # something in front of Tandem asks for the login" (first .))
  (printf "%s  # only senders reach Tandem" (last .))
  | join "\n  " | fail -}}
{{- end }}
