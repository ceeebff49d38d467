storage:
  path: /var/lib/tandem # the units cannot keep data anywhere else
forward:
  targets:
    - name: store
      url: http://127.0.0.1:8428/api/v1/write
