{{/* Takes the values. As for Docker, a first part with a dot or a port, or localhost, is a registry. */}}
{{- define "tandem.ownRegistry" -}}
{{- regexFind `^([^/]*[.:][^/]*|localhost)/` .image.repository | trimSuffix "/" -}}
{{- end }}

{{- define "tandem.image" -}}
{{- $image := .Values.image -}}
{{- $repository := $image.repository -}}
{{- if not (include "tandem.ownRegistry" .Values) -}}
  {{- with (.Values.global).imageRegistry }}{{ $repository = print (trimSuffix "/" .) "/" $repository }}{{ end -}}
{{- end -}}
{{- $tag := $image.tag | default (empty $image.digest | ternary .Chart.AppVersion "") -}}
{{- list (list $repository $tag | compact | join ":") $image.digest | compact | join "@" -}}
{{- end }}

{{/* Takes the values, and returns JSON. Some parent charts list names, and others objects with a name. */}}
{{- define "tandem.pullSecrets" -}}
{{- $secrets := list -}}
{{- range concat (.image.pullSecrets | default list) ((.global).imagePullSecrets | default list) -}}
  {{- $secrets = append $secrets (kindIs "map" . | ternary . (dict "name" .)) -}}
{{- end -}}
{{- uniq $secrets | toJson -}}
{{- end }}
