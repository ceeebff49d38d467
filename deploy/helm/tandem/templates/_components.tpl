{{- define "tandem.name" -}}
{{- .Values.nameOverride | default "tandem" -}}
{{- end }}

{{/* 45 characters leave room for "-alerts" within the 52 that a StatefulSet's name can have. */}}
{{- define "tandem.fullname" -}}
{{- $app := include "tandem.name" . -}}
{{- $name := contains $app .Release.Name | ternary .Release.Name (printf "%s-%s" .Release.Name $app) -}}
{{- .Values.fullnameOverride | default $name | replace "." "-" | trunc 45 | trimAll "-" -}}
{{- end }}

{{- define "tandem.selector" -}}
app.kubernetes.io/name: {{ include "tandem.name" . | quote }}
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{- define "tandem.labels" -}}
{{- $labels := dict
  "app.kubernetes.io/version" .Chart.AppVersion
  "app.kubernetes.io/managed-by" .Release.Service
  "helm.sh/chart" (printf "%s-%s" .Chart.Name .Chart.Version | replace "+" "_") -}}
{{- mergeOverwrite $labels (.Values.commonLabels | default dict) (include "tandem.selector" . | fromYaml) | toYaml -}}
{{- end }}

{{/* Takes a list of the root context, a name, and labels to add or replace. */}}
{{- define "tandem.metadata" -}}
{{- $root := first . -}}
name: {{ index . 1 }}
namespace: {{ $root.Release.Namespace | quote }}
labels: {{- mergeOverwrite (include "tandem.labels" $root | fromYaml) (last . | default dict) | toYaml | nindent 2 }}
{{- end }}

{{- define "tandem.serviceAccount" -}}
{{- $account := .Values.serviceAccount -}}
{{- $account.name | default ($account.create | ternary (include "tandem.fullname" .) "default") -}}
{{- end }}

{{/* It is not empty if rules come from PrometheusRule resources. An empty selector selects all of them. */}}
{{- define "tandem.readsRules" -}}
{{- if kindIs "map" ((.Values.config.rollup).kubernetes).rule_selector }}true{{ end -}}
{{- end }}

{{- define "tandem.partitions" -}}
{{- (.Values.config.stream).partitions | default 8 | int -}}
{{- end }}

{{/* Takes a command. */}}
{{- define "tandem.defaultReplicas" -}}
{{- has . (list "up" "console") | ternary 1 2 -}}
{{- end }}

{{/* A JSON list of the workloads that the values call for. All names, ports and selectors come from here. */}}
{{- define "tandem.components" -}}
{{- $config := .Values.config -}}
{{- $hasAlerts := not (empty ($config.alerts).config_file) -}}
{{- $hasConsole := ne (dig "console" "mode" "" $config | toString) "disabled" -}}
{{- $commands := list "up" -}}
{{- if eq .Values.mode "split" -}}
  {{- $commands = list "ingest" "dedup" -}}
  {{- with $config.rollup -}}
    {{- if or .rule_files .stream_aggregation_files (.federate).match .tenants (include "tandem.readsRules" $) -}}
      {{- $commands = append $commands "rollup" -}}
    {{- end -}}
  {{- end -}}
  {{- if ($config.forward).targets }}{{ $commands = append $commands "forward" }}{{ end -}}
  {{- if $hasAlerts }}{{ $commands = append $commands "alerts" }}{{ end -}}
  {{- if $hasConsole }}{{ $commands = append $commands "console" }}{{ end -}}
{{- end -}}
{{- $ports := dict "up" 9460 "ingest" 9461 "dedup" 9462 "rollup" 9463 "forward" 9464 "console" 9465 "alerts" 9093 -}}
{{- $serves := dict "ingest" (list "writes") "alerts" (list "alerts") "console" (list "console")
  "up" (list "writes" ($hasAlerts | ternary "alerts" "") ($hasConsole | ternary "console" "") | compact) -}}
{{- $fullname := include "tandem.fullname" . -}}
{{- $sendersPort := int .Values.sendersPort -}}
{{- $components := list -}}
{{- range $commands -}}
  {{- $own := get $.Values . | default (dict "pod" dict) -}}
  {{- $components = append $components (dict
    "command" .
    "name" (eq . "up" | ternary $fullname (printf "%s-%s" $fullname .))
    "port" (get $ports .)
    "selector" (set (include "tandem.selector" $ | fromYaml) "app.kubernetes.io/component" .)
    "stateful" (has . (list "up" "alerts"))
    "hasClients" (has . (list "up" "ingest" "rollup" "alerts"))
    "hasViewers" (has . (list "up" "console"))
    "partitioned" (has . (list "dedup" "rollup" "forward"))
    "sendersPort" (has . (list "up" "ingest" "alerts") | ternary $sendersPort 0)
    "sendersService" (and (gt $sendersPort 0) (has . (list "up" "ingest")) | ternary (print $fullname "-senders") "")
    "serves" (get $serves . | default list)
    "replicas" (hasKey $own "replicas" | ternary $own.replicas (include "tandem.defaultReplicas" . | int))
    "persistence" (eq . "up" | ternary $.Values.persistence ($own.persistence | default dict))
    "autoscaling" ($own.autoscaling | default dict)
    "pod" (mergeOverwrite (deepCopy $.Values.pod) $own.pod)
  ) -}}
{{- end -}}
{{- toJson $components -}}
{{- end }}
