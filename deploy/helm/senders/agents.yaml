# A pair of Prometheus agents. Both scrape every pod that is annotated with prometheus.io/scrape, and write to Tandem.
apiVersion: v1
kind: ConfigMap
metadata: { name: agents, namespace: monitoring }
data:
  prometheus.yml: |
    global:
      scrape_interval: 15s
      # Tandem recognises the pair by these labels, which are named as the Prometheus Operator names them.
      external_labels:
        prometheus: monitoring/agents
        prometheus_replica: ${POD_NAME}
    remote_write:
      # In mode split: http://tandem-ingest.monitoring.svc:9461/api/v1/write
      - url: http://tandem.monitoring.svc:9460/api/v1/write
    scrape_configs:
      - job_name: pods
        kubernetes_sd_configs: [{ role: pod }]
        relabel_configs:
          - source_labels: [__meta_kubernetes_pod_annotation_prometheus_io_scrape, __meta_kubernetes_pod_phase]
            regex: true;Running
            action: keep
          - source_labels: [__meta_kubernetes_pod_ip, __meta_kubernetes_pod_annotation_prometheus_io_port]
            regex: ([\d.]+);(\d+)
            replacement: $1:$2
            target_label: __address__
          - source_labels: [__meta_kubernetes_pod_ip, __meta_kubernetes_pod_annotation_prometheus_io_port]
            regex: (.*:.*);(\d+)
            replacement: '[$1]:$2'
            target_label: __address__
          - source_labels: [__meta_kubernetes_pod_annotation_prometheus_io_scheme]
            regex: (https?)
            target_label: __scheme__
          - source_labels: [__meta_kubernetes_pod_annotation_prometheus_io_path]
            regex: (/.*)
            target_label: __metrics_path__
          - { source_labels: [__meta_kubernetes_namespace], target_label: namespace }
          - { source_labels: [__meta_kubernetes_pod_name], target_label: pod }
---
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: agents, namespace: monitoring }
spec:
  # A StatefulSet's pods keep their names, so a restarted agent is the same replica to Tandem.
  replicas: 2
  serviceName: agents
  podManagementPolicy: Parallel
  selector:
    matchLabels: { app.kubernetes.io/name: agents }
  template:
    metadata:
      labels: { app.kubernetes.io/name: agents }
    spec:
      serviceAccountName: agents
      securityContext:
        runAsNonRoot: true
        runAsUser: 65534
        runAsGroup: 65534
        fsGroup: 65534
        seccompProfile: { type: RuntimeDefault }
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: { app.kubernetes.io/name: agents }
      containers:
        - name: prometheus
          image: quay.io/prometheus/prometheus:v3.17.1
          args: [--agent, --config.file=/etc/agent/prometheus.yml, --storage.agent.path=/prometheus]
          env:
            - name: POD_NAME
              valueFrom:
                fieldRef: { fieldPath: metadata.name }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          readinessProbe:
            httpGet: { port: 9090, path: /-/ready }
          volumeMounts:
            - { name: config, mountPath: /etc/agent }
            - { name: wal, mountPath: /prometheus }
      volumes:
        - { name: config, configMap: { name: agents } }
        - { name: wal, emptyDir: {} }
---
apiVersion: v1
kind: ServiceAccount
metadata: { name: agents, namespace: monitoring }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: { name: monitoring-agents }
rules:
  - { apiGroups: [''], resources: [pods], verbs: [get, list, watch] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: { name: monitoring-agents }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: monitoring-agents }
subjects:
  - { kind: ServiceAccount, name: agents, namespace: monitoring }
