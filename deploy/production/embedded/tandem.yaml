# Tandem in production on one machine. Fill in the lines that say YOURS.
web:
  external_url: https://tandem.example.org:9460/ # YOURS
  config_file: web.yml
  steering_users: [admin]
  sending_users: [prometheus]
storage:
  path: /var/lib/tandem
forward:
  targets:
    - name: main
      url: https://store.example.org/api/v1/write # YOURS
      basic_auth: { username: tandem, password_file: store.password } # YOURS
      # tls_config: { ca_file: store-ca.crt } # if the store has a private authority

# For rules and notifications, remove the # from these lines.
#rollup:
#  rule_files: ['*.rules.yml']
#alerts:
#  config_file: alertmanager.yml
