# The rules that `npm run bench -- alerting` runs without --rules. They have the shapes that are usual in Kubernetes.
groups:
  - name: targets
    rules:
      - alert: TargetsDown
        expr: count by (job) (up == 0) / count by (job) (up) > 0.1
        for: 10m
        annotations: { summary: '{{ humanizePercentage $value }} of {{ $labels.job }} cannot be scraped.' }
      - { alert: NoNodes, expr: 'absent(up{job="node"})', for: 15m }
      - { alert: DeadMansSwitch, expr: vector(1) }
  - name: nodes
    rules:
      - record: instance:cpu_busy:ratio
        expr: 1 - avg by (instance) (rate(node_cpu_seconds_total{job="node", mode="idle"}[5m]))
      - { alert: NodeBusy, expr: 'instance:cpu_busy:ratio > 0.9', for: 15m }
      - alert: DiskFullSoon
        expr: |
          predict_linear(node_filesystem_avail_bytes{job="node"}[6h], 86400) < 0
          and on (instance, device) node_filesystem_readonly{job="node"} == 0
        for: 1h
        annotations: { summary: '{{ $labels.device }} on {{ $labels.instance }} will be full within a day.' }
  - name: workloads
    rules:
      - record: node_namespace:cpu_seconds:rate5m
        expr: |
          sum by (node, namespace) (
            rate(container_cpu_usage_seconds_total{image!=""}[5m])
            * on (namespace, pod) group_left (node) max by (namespace, pod, node) (kube_pod_info)
          )
      - alert: PodRestarts
        expr: sum by (namespace, pod) (increase(kube_pod_container_status_restarts_total[15m])) > 3
        keep_firing_for: 10m
        annotations: { summary: '{{ $labels.pod }} has restarted {{ printf "%.0f" $value }} times.' }
      - alert: ReplicasMissing
        expr: kube_deployment_spec_replicas > on (namespace, deployment) kube_deployment_status_replicas_available
        for: 15m
  - name: requests
    rules:
      - record: service:errors:ratio1h
        expr: |
          sum by (service) (rate(http_requests_total{code=~"5.."}[1h]))
          / sum by (service) (rate(http_requests_total{code=~"2.."}[1h]))
      - { alert: ErrorBudgetBurns, expr: 'service:errors:ratio1h > 14.4 * 0.001', for: 2m }
      - alert: SlowRequests
        expr: histogram_quantile(0.99, sum by (service, le) (rate(http_request_duration_seconds_bucket[5m]))) > 60
        for: 10m
        annotations: { summary: '{{ $labels.service }} takes {{ humanizeDuration $value }}.' }
