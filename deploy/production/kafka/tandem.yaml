# Tandem in production on Kafka and Redis, the same on every machine. Fill in the lines that say YOURS.
web:
  external_url: https://tandem.example.org:9460/ # YOURS
  config_file: web.yml
  steering_users: [admin]
  sending_users: [prometheus]
storage:
  path: /var/lib/tandem # for copies of the silences and of the last good configuration
stream:
  driver: kafka
  kafka:
    brokers: [kafka.example.org:9093] # YOURS
    tls:
      enabled: true
      # ca_file: kafka-ca.crt # if the brokers have a private authority
    sasl: { mechanism: scram-sha-512, username: tandem, password_file: kafka.password } # YOURS
lease:
  driver: redis
  redis:
    url: rediss://redis.example.org:6379 # YOURS
    password_file: redis.password
    # tls: { ca_file: redis-ca.crt } # if Redis has a private authority
forward:
  targets:
    - name: main
      url: https://store.example.org/api/v1/write # YOURS
      basic_auth: { username: tandem, password_file: store.password } # YOURS
      # tls_config: { ca_file: store-ca.crt } # if the store has a private authority

# For rules and notifications, remove the # from these lines.
#rollup:
#  rule_files: ['/etc/tandem/*.rules.yml'] # YOURS: the same files on every machine
#alerts:
#  config_file: alertmanager.yml
