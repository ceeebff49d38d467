web:
  external_url: http://localhost:9460/
  allowed_hosts: [tandem] # the name under which the other containers reach it
rollup:
  rule_files: [rollups.yml]
forward:
  targets:
    - name: victoria
      url: http://victoria:8428/api/v1/write
alerts:
  config_file: alertmanager.yml
