# The small and the full stack extend these services.
services:
  tandem:
    image: tandem
    # The image is built locally. One of the same name in a registry would be someone else's.
    pull_policy: never
    restart: unless-stopped
    # Other containers must reach it. The stacks publish its ports only on the host's loopback.
    environment: { TANDEM_DEFAULT_LISTEN_HOST: '*' }
    stop_grace_period: 150s
    read_only: true
    tmpfs: [/tmp]
    cap_drop: [ALL]
    security_opt: ['no-new-privileges:true']
    volumes:
      - ./alertmanager.yml:/etc/tandem/alertmanager.yml:ro
      - ./rollups.yml:/etc/tandem/rollups.yml:ro

  prometheus:
    image: prom/prometheus:v3.17.1
    restart: unless-stopped
    command:
      - --config.file=/etc/prometheus/prometheus.yml
      - --storage.tsdb.path=/prometheus
    volumes:
      - ../../prometheus/tandem.rules.yml:/etc/prometheus/tandem.rules.yml:ro

  victoria:
    image: victoriametrics/victoria-metrics:v1.159.0
    restart: unless-stopped
    command: [-storageDataPath=/storage]

  grafana:
    image: grafana/grafana:13.2.3
    restart: unless-stopped
    environment:
      GF_AUTH_ANONYMOUS_ENABLED: 'true'
    volumes:
      - ./datasources.yml:/etc/grafana/provisioning/datasources/tandem.yml:ro
      - ../../grafana/provisioning/dashboards:/etc/grafana/provisioning/dashboards:ro
      - ../../grafana/dashboards:/var/lib/grafana/dashboards:ro
    healthcheck:
      test: [CMD, wget, -q, -O, /dev/null, 'http://127.0.0.1:3000/api/health']
      interval: 5s
      start_period: 3m
