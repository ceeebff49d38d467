/** A realistic configuration with files, anchors, a probing exporter and self-scraping. */
export const BASE = `
global:
  scrape_interval: 15s
  external_labels: {cluster: prod, region: "01"}
rule_files: [rules.yml]
alerting:
  alertmanagers:
  - static_configs: [{targets: [alertmanager:9093]}]
scrape_configs:
- &job
  job_name: node
  static_configs:
  - targets: [node-0:9100, node-1:9100, node-2:9100, node-3:9100, node-4:9100, node-5:9100, node-6:9100, node-7:9100]
    labels: {log_file: a/b}
  relabel_configs:
  - {source_labels: [__address__], regex: "(.*):9100", target_label: host}
- <<: *job
  job_name: secure
  scheme: https
  tls_config: {ca_file: ca.crt}
- job_name: probes
  metrics_path: /probe
  static_configs: [{targets: [a.example, b.example, c.example, d.example, e.example, f.example]}]
  relabel_configs:
  - {source_labels: [__address__], target_label: __param_target}
  - {target_label: __address__, replacement: "localhost:9115"}
- job_name: prometheus
  static_configs: [{targets: ["localhost:9090"]}]
`;
