{{- range $process := include "order-saga.servers" . | splitList " " }}
{{- $this := list $ $process }}
{{- $autoscaling := (get $.Values $process).autoscaling }}
{{- if $autoscaling.enabled }}
---
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata:
  {{- include "order-saga.metadata" $this | nindent 2 }}
spec:
  scaleTargetRef:
    apiVersion: apps/v1
    kind: Deployment
    name: {{ include "order-saga.name" $this | quote }}
  minReplicas: {{ int64 $autoscaling.minReplicas }}
  maxReplicas: {{ int64 $autoscaling.maxReplicas }}
  metrics:
    - type: Resource
      resource:
        name: cpu
        target: { type: Utilization, averageUtilization: {{ int64 $autoscaling.cpuPercent }} }
{{- end }}
{{- end }}
