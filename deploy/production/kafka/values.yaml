# Tandem in production as separate services on Kafka and Redis. Fill in the lines that say YOURS.
mode: split
image:
  repository: registry.example.org/tandem # YOURS
existingSecrets: [tandem-credentials]

# Only pods of this namespace reach Tandem. Add the namespaces of other senders to networkPolicy.clients.
networkPolicy: { enabled: true }

# These two are for the Prometheus Operator. Give them the labels that it selects by.
serviceMonitor: { enabled: true, labels: { release: kube-prometheus-stack } }
prometheusRule: { enabled: true, labels: { release: kube-prometheus-stack } }

# These sizes are for up to a million series.
pod:
  resources: { requests: { cpu: 250m, memory: 512Mi } }
dedup:
  pod: { resources: { requests: { cpu: 500m, memory: 1Gi } } }

config:
  web:
    external_url: https://tandem.example.org/ # YOURS: the base of links in notifications
  stream:
    driver: kafka
    kafka:
      brokers: [kafka.example.org:9093] # YOURS
      tls:
        enabled: true
        # ca_file: /etc/tandem/secrets/tandem-credentials/kafka-ca.crt # with a private authority
      sasl:
        mechanism: scram-sha-512
        username: tandem # YOURS
        password_file: /etc/tandem/secrets/tandem-credentials/kafka.password
  lease:
    driver: redis
    redis:
      url: rediss://redis.example.org:6379 # YOURS
      password_file: /etc/tandem/secrets/tandem-credentials/redis.password
      # tls: { ca_file: /etc/tandem/secrets/tandem-credentials/redis-ca.crt } # with a private authority
  forward:
    targets:
      - name: main
        url: https://store.example.org/api/v1/write # YOURS
        basic_auth:
          username: tandem # YOURS
          password_file: /etc/tandem/secrets/tandem-credentials/store.password
        # tls_config: { ca_file: /etc/tandem/secrets/tandem-credentials/store-ca.crt } # with a private authority

# For rules and notifications, remove the # from these lines, and put your rule files under files.
#  rollup:
#    rule_files: ['*.rules.yml']
#  alerts:
#    config_file: /etc/tandem/secrets/tandem-credentials/alertmanager.yml
#rollup:
#  pod: { resources: { requests: { memory: 1Gi } } }
#alerts:
#  persistence: { enabled: true }
