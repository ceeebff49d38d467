{{- range include "tandem.components" . | fromJsonArray }}
---
apiVersion: apps/v1
kind: {{ .stateful | ternary "StatefulSet" "Deployment" }}
metadata: {{- include "tandem.metadata" (list $ .name .selector) | nindent 2 }}
spec:
  {{- if not .autoscaling.enabled }}
  replicas: {{ .replicas }}
  {{- end }}
  {{- if .stateful }}
  serviceName: {{ .name }}-headless
  # With OrderedReady, a pod that cannot start would block the upgrade that repairs it.
  podManagementPolicy: Parallel
  {{- else }}
  strategy:
    rollingUpdate: { maxSurge: 1, maxUnavailable: 0 }
  {{- end }}
  selector:
    matchLabels: {{- toYaml .selector | nindent 6 }}
  template: {{- include "tandem.pod" (list $ .) | nindent 4 }}
  {{- $volume := .persistence }}
  {{- if and $volume.enabled (not $volume.existingClaim) }}
  volumeClaimTemplates:
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- with $volume.storageClass }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources:
          requests:
            storage: {{ $volume.size | default "1Gi" }}
  {{- end }}
{{- end }}
