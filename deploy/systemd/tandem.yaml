# No web page may control Tandem. List every host name under which it is reached.
web:
  allowed_hosts: [localhost]
  allowed_origins: []
storage:
  path: /var/lib/tandem # the units cannot keep data anywhere else
alerts:
  drop_labels: [__replica__] # your replica label, so that a pair pages once through tandem@alerts
forward:
  targets:
    - name: store
      url: http://127.0.0.1:8428/api/v1/write
