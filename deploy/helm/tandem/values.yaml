# A value that would have no effect is an error. To keep the settings of something that is off, say enabled: false.

# single runs `tandem up` in one pod on a volume. split runs each service by itself, on Kafka and Redis.
mode: single

image:
  # Required. Build deploy/Dockerfile and push the image to your registry.
  # global.imageRegistry is put in front, unless this names a registry itself.
  repository: ''
  # Defaults to the chart's appVersion.
  tag: ''
  # sha256:…, which decides instead of the tag.
  digest: ''
  pullPolicy: IfNotPresent
  # global.imagePullSecrets are added to these.
  pullSecrets: []

# The prefix of all names. Defaults to the release name, followed by -tandem unless it contains that word.
fullnameOverride: ''
# Replaces the word tandem there and in the label app.kubernetes.io/name. Set it only when you install.
nameOverride: ''

# Labels for all of the chart's own objects and pods. They cannot replace those by which it selects pods.
commonLabels: {}

# Further manifests, as objects or as text. Each is rendered as a template.
extraObjects: []

# Leaves the ID 65532 out of pod.securityContext, so that OpenShift assigns the user and the groups.
openShift: false

# The contents of tandem.yaml. The chart sets web.listen_address and storage.path, and has its own defaults for
# reload.poll_interval (5s) and web.external_url (the first host of the Ingress).
# It adds the names of the Services and the Ingress to web.allowed_hosts, unless that is [], which allows all names.
config: {}

# Files to put beside tandem.yaml, by name: rule files, alertmanager.yml or web.yml.
files: {}

# Each is mounted in every pod, at /etc/tandem/secrets/NAME or /etc/tandem/configmaps/NAME.
existingSecrets: []
existingConfigMaps: []

# On Kafka, runs `tandem topics create` before each pod starts, except those of alerts.
createTopics: true

# On Kafka, a hook runs `tandem migrate` before each upgrade. It does nothing unless the log's format changes.
migration:
  enabled: true
  # It inherits pod, except for extraArgs and extraContainers.
  pod: {}

# On Kafka, the label of a pod that holds its zone. It becomes stream.kafka.client_rack, to read from a near replica.
rackLabel: ''

# The volume of mode single. Kubernetes does not let an upgrade change these.
persistence:
  # Without a volume, undelivered samples and silences are lost with the pod.
  enabled: true
  existingClaim: ''
  # Use block storage. The embedded log's locks do not work on a network file system.
  storageClass: ''
  # Delivered samples give way when space is short, so this decides how long an outage of the store is bridged.
  size: 20Gi

# Settings for all pods. Each service can override them under its own pod key: maps merge, and lists replace.
pod:
  labels: {}
  annotations: {}
  resources:
    requests: { cpu: 100m, memory: 256Mi }
    # auto is twice the request and at least 2Gi, and 0 is no limit. Node's heap gets half of the limit's first GiB
    # and three quarters of the rest, through NODE_OPTIONS. Your own options belong in env: envFrom would lose to it.
    limits: { memory: auto }
  extraArgs: []
  env: []
  envFrom: []
  extraVolumes: []
  extraVolumeMounts: []
  # These start before the topics are created. With restartPolicy: Always they keep running as sidecars.
  extraInitContainers: []
  extraContainers: []
  nodeSelector: {}
  tolerations: []
  # The pods of a service prefer different nodes and zones, unless this has a podAntiAffinity, which may be {}.
  affinity: {}
  # A constraint without a labelSelector counts the pods of the same service.
  topologySpreadConstraints: []
  priorityClassName: ''
  # A pod serves for up to 5 seconds while it is removed from its Service, and needs up to 10 more to stop. In between,
  # dedup and rollup hand their partitions over, for at most config.stream.kafka.handover_timeout (2 minutes).
  terminationGracePeriodSeconds: 150
  securityContext:
    runAsNonRoot: true
    runAsUser: 65532
    runAsGroup: 65532
    fsGroup: 65532
    fsGroupChangePolicy: OnRootMismatch
    seccompProfile: { type: RuntimeDefault }
  containerSecurityContext:
    allowPrivilegeEscalation: false
    readOnlyRootFilesystem: true
    capabilities: { drop: [ALL] }

# The services of mode split. Add enabled: true to autoscaling to turn it on, and replicas is the minimum.
ingest:
  # replicas: 2
  autoscaling: { maxReplicas: 10, targetCPU: 600m }
  pod: {}

# For dedup, rollup and forward, autoscaling.maxReplicas defaults to config.stream.partitions.
dedup:
  # replicas: 2
  autoscaling: { targetLagSeconds: 15 }
  pod: {}

# Runs if config.rollup has rule files, stream aggregation files or federation selectors.
rollup:
  # replicas: 2
  autoscaling: { targetLagRecords: 1000 }
  pod: {}

# Runs if config.forward has stores.
forward:
  # replicas: 2
  autoscaling: { targetLagSeconds: 30 }
  pod: {}

# Runs if config.alerts.config_file is set.
alerts:
  # replicas: 2
  # With a volume, even a pod that is replaced while Kafka is down knows the silences. Kubernetes does not let an upgrade
  # change this, so first delete the StatefulSet with --cascade=orphan.
  # persistence: { enabled: true, storageClass: '', size: 1Gi }
  pod: {}

# Runs unless config.console.mode is disabled.
console:
  # replicas: 1
  pod: {}

# Autoscaling on lag.
keda:
  # The URL of a Prometheus that scrapes this release.
  prometheusUrl: ''
  # A TriggerAuthentication, and further settings of KEDA's Prometheus scaler, such as authModes.
  authenticationRef: {}
  metadata: {}
  # Moving a partition causes lag of its own, so scale one pod at a time.
  behavior:
    scaleUp:
      stabilizationWindowSeconds: 120
      policies: [{ type: Pods, value: 1, periodSeconds: 120 }]
    scaleDown:
      stabilizationWindowSeconds: 1800
      policies: [{ type: Pods, value: 1, periodSeconds: 600 }]

# The cluster's DNS domain, for the Services' full names in web.allowed_hosts.
clusterDomain: cluster.local

# A port of their own for remote write and posted alerts, which the usual ports then refuse. Remote write moves to the
# Service NAME-senders, and alerts to the port senders of the headless Service. 0 keeps everything on one port.
sendersPort: 0

# The Service that accepts remote write. All others are internal.
service:
  # Without sendersPort, another type also publishes the single pod's console and alerts API, which need a login.
  type: ClusterIP
  annotations: {}
  # Set this if something in front of the Service asks for that login. Otherwise Tandem needs users.
  loginInFront: false

ingress:
  # enabled: true
  className: ''
  annotations: {}
  hosts: []
  # Entries of the Ingress' tls. One without hosts is for all of them: [{ secretName: tandem-tls }]
  tls: []
  # What each host serves, if it runs: the console, the alerts API, and writes (remote write and OTLP).
  expose: { console: true, alerts: true, writes: false }
  # The console and the alerts API need a login. Set this if the ingress controller asks for it, or give Tandem users.
  loginInFront: false
  # With sendersPort, the hosts above refuse posted alerts. These further hosts take only writes and posted alerts.
  sendersHosts: []

serviceAccount:
  create: true
  name: ''
  annotations: {}

probes:
  # HTTP, HTTPS or TCP. auto follows config.web.config_file if that is in files. It is TCP for a file in a Secret,
  # which the chart cannot see, and if the health checks need a client certificate or a password.
  protocol: auto
  httpHeaders: []
  startup: { periodSeconds: 2, timeoutSeconds: 2, failureThreshold: 150 }
  readiness: { periodSeconds: 5, timeoutSeconds: 5, failureThreshold: 3 }
  liveness: { periodSeconds: 10, timeoutSeconds: 10, failureThreshold: 6 }

# One budget for each service of mode split.
podDisruptionBudget:
  enabled: true
  maxUnavailable: 1

serviceMonitor:
  # enabled: true
  labels: {}
  # Fields of the endpoint, such as scheme, tlsConfig, basicAuth and relabelings.
  endpoint: { interval: 15s }

# Gives the pods prometheus.io/scrape, port, path and scheme. The scheme is https if the probes use HTTPS.
scrapeAnnotations: false

# Tandem's own alerting rules.
prometheusRule:
  # enabled: true
  # The text of a rule file to use instead, which needs no enabled: --set-file prometheusRule.file=my.rules.yml
  file: ''
  labels: {}

networkPolicy:
  # enabled: true
  # Peers that may reach ingest, rollup and alerts, or the single pod. The default is the release's namespace.
  # With sendersPort they reach only that port and rollup, and viewers also reach the alerts API.
  clients: [{ podSelector: {} }]
  # Peers that may reach the console, such as an ingress controller. kubectl port-forward needs no entry.
  viewers: []
  # Peers that may reach every pod, to scrape it.
  scrapers: [{ podSelector: {} }]
  # If there are any rules, pods can reach only these destinations and DNS.
  egress: []
