# Both replicas read this file. REPLICA comes from compose.yaml.
global:
  scrape_interval: 5s
  evaluation_interval: 15s
  external_labels:
    prometheus: example
    prometheus_replica: ${REPLICA}
remote_write:
  - url: http://ingest:9461/api/v1/write
rule_files: [tandem.rules.yml]
alerting:
  alertmanagers:
    - static_configs:
        - targets: ['alerts-1:9093', 'alerts-2:9093']
scrape_configs:
  - job_name: tandem
    static_configs:
      - targets: ['ingest:9461', 'dedup:9462', 'rollup:9463', 'forward:9464', 'console:9465']
      - targets: ['alerts-1:9093', 'alerts-2:9093']
  - job_name: prometheus
    static_configs:
      - targets: ['prometheus-a:9090', 'prometheus-b:9090']
