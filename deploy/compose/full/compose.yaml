name: tandem-full

x-tandem: &tandem
  extends: { file: ../common/services.yaml, service: tandem }
  volumes: ['./tandem.yaml:/etc/tandem/tandem.yaml:ro']
  depends_on:
    topics: { condition: service_completed_successfully }
    redis: { condition: service_healthy }

x-grafana: &grafana
  extends: { file: ../common/services.yaml, service: grafana }
  networks: [default, database]
  environment:
    GF_SERVER_ROOT_URL: http://localhost:3000/
    GF_DATABASE_TYPE: postgres
    GF_DATABASE_HOST: postgres:5432
    GF_DATABASE_NAME: grafana
    GF_DATABASE_USER: grafana
    GF_DATABASE_PASSWORD: ${GRAFANA_DATABASE_PASSWORD:-example}
    # Without peers, each instance would notify for the alert rules that you create in Grafana.
    GF_UNIFIED_ALERTING_HA_PEERS: grafana-1:9094,grafana-2:9094

services:
  kafka:
    image: apache/kafka:4.4.0
    restart: unless-stopped
    stop_grace_period: 45s
    environment:
      KAFKA_NODE_ID: 1
      KAFKA_PROCESS_ROLES: broker,controller
      KAFKA_CONTROLLER_QUORUM_VOTERS: 1@kafka:9093
      KAFKA_CONTROLLER_LISTENER_NAMES: CONTROLLER
      KAFKA_INTER_BROKER_LISTENER_NAME: PLAINTEXT
      KAFKA_LISTENERS: PLAINTEXT://kafka:9092,CONTROLLER://kafka:9093
      KAFKA_ADVERTISED_LISTENERS: PLAINTEXT://kafka:9092
      KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT
      KAFKA_LOG_DIRS: /var/lib/kafka/data
      KAFKA_AUTO_CREATE_TOPICS_ENABLE: 'false'
      # By default, groups and transactions need three brokers.
      KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR: 1
      KAFKA_TRANSACTION_STATE_LOG_REPLICATION_FACTOR: 1
      KAFKA_TRANSACTION_STATE_LOG_MIN_ISR: 1
    volumes: ['kafka:/var/lib/kafka/data']
    healthcheck:
      # The broker opens its port when it is ready. Kafka's own tools would start a JVM for each check.
      test: [CMD, bash, -c, '</dev/tcp/kafka/9092']
      interval: 5s
      start_period: 5m

  redis:
    image: redis:8.12-alpine
    restart: unless-stopped
    volumes: ['redis:/data']
    healthcheck:
      test: [CMD, redis-cli, ping]
      interval: 5s

  # This service also builds the image for the others.
  topics:
    <<: *tandem
    build: { context: ../../.., dockerfile: deploy/Dockerfile, args: [TANDEM_COMMIT] }
    pull_policy: build
    command: [topics, create, --stream.kafka.request-timeout=1m]
    restart: 'no'
    healthcheck: { disable: true }
    depends_on:
      kafka: { condition: service_healthy }

  ingest:
    <<: *tandem
    command: [ingest]
    ports: ['127.0.0.1:9461:9461']

  dedup:
    <<: *tandem
    command: [dedup]
    ports: ['127.0.0.1:9462:9462']

  rollup:
    <<: *tandem
    command: [rollup]
    ports: ['127.0.0.1:9463:9463']

  forward:
    <<: *tandem
    command: [forward]
    ports: ['127.0.0.1:9464:9464']

  console:
    <<: *tandem
    command: [console]
    ports: ['127.0.0.1:9465:9465']

  # These two depend on nothing, so that they also page while Kafka is down.
  alerts-1:
    extends: { file: ../common/services.yaml, service: tandem }
    volumes: ['./tandem.yaml:/etc/tandem/tandem.yaml:ro', 'alerts-1:/var/lib/tandem']
    command: [alerts, --cluster.peer-name=alerts-1, '--web.external-url=http://localhost:9093']
    ports: ['127.0.0.1:9093:9093']

  alerts-2:
    extends: { file: ../common/services.yaml, service: tandem }
    volumes: ['./tandem.yaml:/etc/tandem/tandem.yaml:ro', 'alerts-2:/var/lib/tandem']
    command: [alerts, --cluster.peer-name=alerts-2, '--web.external-url=http://localhost:9094']
    ports: ['127.0.0.1:9094:9093']

  prometheus-a:
    extends: { file: ../common/services.yaml, service: prometheus }
    environment: { REPLICA: a }
    ports: ['127.0.0.1:9090:9090']
    volumes:
      - ./prometheus.yml:/etc/prometheus/prometheus.yml:ro
      - prometheus-a:/prometheus

  prometheus-b:
    extends: { file: ../common/services.yaml, service: prometheus }
    environment: { REPLICA: b }
    ports: ['127.0.0.1:9091:9090']
    volumes:
      - ./prometheus.yml:/etc/prometheus/prometheus.yml:ro
      - prometheus-b:/prometheus

  victoria:
    extends: { file: ../common/services.yaml, service: victoria }
    ports: ['127.0.0.1:8428:8428']
    volumes: ['victoria:/storage']

  postgres:
    image: postgres:19-alpine
    restart: unless-stopped
    networks: [database]
    environment:
      POSTGRES_USER: grafana
      POSTGRES_PASSWORD: ${GRAFANA_DATABASE_PASSWORD:-example}
    volumes: ['postgres:/var/lib/postgresql']
    healthcheck:
      # The temporary server that initialises the database does not listen on TCP.
      test: [CMD, pg_isready, --host=127.0.0.1, --username=grafana]
      interval: 5s
      start_period: 3m

  grafana-1:
    <<: *grafana
    depends_on:
      postgres: { condition: service_healthy }

  grafana-2:
    <<: *grafana
    # The first instance migrates the database alone.
    depends_on:
      grafana-1: { condition: service_healthy }

  proxy:
    image: haproxy:3.5-alpine
    restart: unless-stopped
    ports: ['127.0.0.1:3000:3000']
    volumes: ['./haproxy.cfg:/usr/local/etc/haproxy/haproxy.cfg:ro']

networks:
  database: { internal: true }

volumes:
  kafka:
  redis:
  alerts-1:
  alerts-2:
  prometheus-a:
  prometheus-b:
  victoria:
  postgres:
