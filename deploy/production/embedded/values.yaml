# Tandem in production as one pod on a volume. Fill in the lines that say YOURS.
mode: single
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
  resources: { requests: { cpu: '1', memory: 1Gi } }
persistence: { size: 200Gi }

config:
  web:
    external_url: https://tandem.example.org/ # YOURS: the base of links in notifications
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
