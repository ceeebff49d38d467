# One pod on a volume.
config:
  forward:
    targets:
      - name: victoria
        url: http://victoria-metrics:8428/api/v1/write
