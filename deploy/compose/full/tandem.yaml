web:
  # The names under which the containers reach each other.
  allowed_hosts: [ingest, dedup, rollup, forward, console, alerts-1, alerts-2]
stream:
  driver: kafka
  kafka: { brokers: ['kafka:9092'] }
lease:
  driver: redis
  redis: { url: 'redis://redis:6379' }
rollup:
  rule_files: [rollups.yml]
forward:
  targets:
    - name: victoria
      url: http://victoria:8428/api/v1/write
alerts:
  config_file: alertmanager.yml
