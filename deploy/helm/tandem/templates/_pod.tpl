{{/* A pod template. Takes a list of the root context and a component. */}}
{{- define "tandem.pod" -}}
{{- $root := first . -}}
{{- $component := last . -}}
{{- $values := $root.Values -}}
{{- $pod := $component.pod -}}
{{- $isMigration := eq $component.command "migrate" -}}
{{- /* The alerts service has to start while Kafka is down. It waits for the topics that the other pods create. */ -}}
{{- $createsTopics := and $values.createTopics (ne $component.command "alerts") (not $isMigration) (eq (dig "stream" "driver" "" $values.config) "kafka") -}}
{{- $annotations := dict "kubectl.kubernetes.io/default-container" "tandem" -}}
{{- if and $values.scrapeAnnotations (not $isMigration) -}}
  {{- $_ := merge $annotations (dict
    "prometheus.io/scrape" "true"
    "prometheus.io/port" (toString $component.port)
    "prometheus.io/path" "/metrics"
    "prometheus.io/scheme" (eq (include "tandem.probeProtocol" $values) "HTTPS" | ternary "https" "http")
  ) -}}
{{- end -}}
{{- $_ := mergeOverwrite $annotations ($pod.annotations | default dict) -}}
{{- $labels := mergeOverwrite (include "tandem.labels" $root | fromYaml) ($pod.labels | default dict) $component.selector -}}
metadata:
  labels: {{- toYaml $labels | nindent 4 }}
  annotations: {{- merge $annotations (dict "checksum/config" (include "tandem.checksum" .)) | toYaml | nindent 4 }}
spec:
  serviceAccountName: {{ include "tandem.serviceAccount" $root | quote }}
  automountServiceAccountToken: {{ and (has $component.command (list "up" "rollup")) (not (empty (include "tandem.readsRules" $root))) }}
  # Service links such as TANDEM_INGEST_PORT would share their prefix with Tandem's settings.
  enableServiceLinks: false
  {{- if $isMigration }}
  restartPolicy: Never
  {{- end }}
  {{- $fields := merge
    (pick $pod "terminationGracePeriodSeconds" "priorityClassName" "nodeSelector" "tolerations")
    (include "tandem.placement" $component | fromJson)
    (dict "securityContext" (include "tandem.securityContext" . | fromJson))
    (dict "imagePullSecrets" (include "tandem.pullSecrets" $values | fromJsonArray)) }}
  {{- range $key, $value := $fields }}
  {{- if $value }}{{ dict $key $value | toYaml | nindent 2 }}{{ end }}
  {{- end }}
  {{- if or $pod.extraInitContainers $createsTopics }}
  initContainers:
    {{- with $pod.extraInitContainers }}{{ toYaml . | nindent 4 }}{{ end }}
    {{- if $createsTopics }}
    - name: topics
      args: [topics, create]
      {{- include "tandem.container" . | nindent 6 }}
    {{- end }}
  {{- end }}
  containers:
    - name: tandem
      args:
        - {{ $component.command }}
        {{- /* Three minutes outlast the grace period of pods that were just deleted, and fit Helm's default timeout. */}}
        - {{ $isMigration | ternary "--wait=3m" (print "--web.listen-address=:" $component.port) }}
        {{- if eq $component.command "alerts" }}{{ include "tandem.alertsArgs" (include "tandem.config" $root | fromYaml) | nindent 8 }}{{ end }}
        {{- with $pod.extraArgs }}{{ toYaml . | nindent 8 }}{{ end }}
      {{- include "tandem.container" . | nindent 6 }}
      {{- if not $isMigration }}
      ports:
        - name: http
          containerPort: {{ $component.port }}
        {{- with $component.sendersPort }}
        - name: senders
          containerPort: {{ . }}
        {{- end }}
      {{- include "tandem.probes" $values | trim | nindent 6 }}
      {{- end }}
      {{- if and (eq $values.mode "split") (or $component.hasClients $component.hasViewers) }}
      # Keep serving until the Service has stopped sending requests here.
      lifecycle:
        preStop:
          sleep: { seconds: 5 }
      {{- end }}
    {{- with $pod.extraContainers }}{{ toYaml . | nindent 4 }}{{ end }}
  volumes:
    - name: config
      secret:
        secretName: {{ $isMigration | ternary $component.name (include "tandem.fullname" $root) }}-config
    - name: tmp
      emptyDir: {}
    {{- if not $component.persistence.enabled }}
    - name: data
      emptyDir: {}
    {{- else if $component.persistence.existingClaim }}
    - name: data
      persistentVolumeClaim:
        claimName: {{ quote $component.persistence.existingClaim }}
    {{- end }}
    {{- range $index, $name := $values.existingSecrets }}
    - name: secret-{{ $index }}
      secret:
        secretName: {{ quote $name }}
    {{- end }}
    {{- range $index, $name := $values.existingConfigMaps }}
    - name: configmap-{{ $index }}
      configMap:
        name: {{ quote $name }}
    {{- end }}
    {{- with $pod.extraVolumes }}{{ toYaml . | nindent 4 }}{{ end }}
{{- end }}

{{/* Takes the same list, and returns JSON. OpenShift refuses the image's IDs, and assigns others where none is set. */}}
{{- define "tandem.securityContext" -}}
{{- $context := deepCopy ((last .).pod.securityContext | default dict) -}}
{{- if (first .).Values.openShift -}}
  {{- range list "runAsUser" "runAsGroup" "fsGroup" -}}
    {{- if eq (get $context . | int) 65532 }}{{ $_ := unset $context . }}{{ end -}}
  {{- end -}}
{{- end -}}
{{- toJson $context -}}
{{- end }}

{{/* The fields that all of Tandem's containers share. Takes the same list. */}}
{{- define "tandem.container" -}}
{{- $root := first . -}}
{{- $pod := (last .).pod -}}
image: {{ include "tandem.image" $root | quote }}
imagePullPolicy: {{ $root.Values.image.pullPolicy }}
terminationMessagePolicy: FallbackToLogsOnError
env:
  # Unlike a flag, this also applies to commands that are run with kubectl exec.
  - name: TANDEM_CONFIG_FILE
    value: /etc/tandem/config/tandem.yaml
  - name: POD_NAME
    valueFrom:
      fieldRef: { fieldPath: metadata.name }
  {{- with $root.Values.rackLabel }}
  - name: TANDEM_STREAM_KAFKA_CLIENT_RACK
    valueFrom:
      fieldRef: { fieldPath: {{ printf "metadata.labels['%s']" . | quote }} }
  {{- end }}
  {{- with include "tandem.env" (last .) | fromJsonArray }}{{ toYaml . | nindent 2 }}{{ end }}
{{- with $pod.envFrom }}
envFrom: {{- toYaml . | nindent 2 }}
{{- end }}
{{- with include "tandem.resources" (last .) | fromJson }}
resources: {{- toYaml . | nindent 2 }}
{{- end }}
{{- with $pod.containerSecurityContext }}
securityContext: {{- toYaml . | nindent 2 }}
{{- end }}
volumeMounts:
  - { name: config, mountPath: /etc/tandem/config, readOnly: true }
  - { name: data, mountPath: /var/lib/tandem }
  - { name: tmp, mountPath: /tmp }
  {{- range $index, $name := $root.Values.existingSecrets }}
  - { name: secret-{{ $index }}, mountPath: /etc/tandem/secrets/{{ $name }}, readOnly: true }
  {{- end }}
  {{- range $index, $name := $root.Values.existingConfigMaps }}
  - { name: configmap-{{ $index }}, mountPath: /etc/tandem/configmaps/{{ $name }}, readOnly: true }
  {{- end }}
  {{- with $pod.extraVolumeMounts }}{{ toYaml . | nindent 2 }}{{ end }}
{{- end }}

{{/* Takes the values. The kubelet has neither a password nor a client certificate, so it can then only connect. */}}
{{- define "tandem.probeProtocol" -}}
{{- $web := .config.web | default dict -}}
{{- $file := include "tandem.webFile" . -}}
{{- $tls := ($file | default "{}" | fromJson).tls_server_config | default dict -}}
{{- if ne .probes.protocol "auto" -}}
  {{- .probes.protocol -}}
{{- else if and $web.config_file (not $file) -}}
  TCP
{{- else if or (hasPrefix "Require" (toString $tls.client_auth_type)) (eq (toString $web.open_health_checks) "false") -}}
  TCP
{{- else -}}
  {{- or $tls.cert_file $tls.cert | empty | ternary "HTTP" "HTTPS" -}}
{{- end -}}
{{- end }}

{{/* Takes the values. Only readiness depends on the log, so an outage of Kafka restarts nothing. */}}
{{- define "tandem.probes" -}}
{{- $protocol := include "tandem.probeProtocol" . -}}
{{- range $probe, $path := dict "startup" "/-/healthy" "liveness" "/-/healthy" "readiness" "/-/ready" }}
{{ $probe }}Probe:
  {{- get $.probes $probe | toYaml | nindent 2 }}
  {{- if eq $protocol "TCP" }}
  tcpSocket: { port: http }
  {{- else }}
  httpGet:
    scheme: {{ $protocol }}
    port: http
    path: {{ $path }}
    {{- with $.probes.httpHeaders }}
    httpHeaders: {{- toYaml . | nindent 6 }}
    {{- end }}
  {{- end }}
{{- end }}
{{- end }}
