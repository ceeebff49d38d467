# Each service by itself on Kafka and Redis, with roll-ups and alerts.
mode: split

config:
  stream:
    driver: kafka
    kafka:
      brokers: [kafka:9092]
  lease:
    driver: redis
    redis: { url: redis://redis:6379 }
  forward:
    targets:
      - name: victoria
        url: http://victoria-metrics:8428/api/v1/write
  rollup:
    rule_files: ['*.rules.yml']
  alerts:
    config_file: /etc/tandem/secrets/tandem-alertmanager/alertmanager.yml

existingSecrets: [tandem-alertmanager]

files:
  jobs.rules.yml: |
    groups:
      - name: jobs
        rules:
          - record: job:up:sum
            expr: sum by (job) (up)
