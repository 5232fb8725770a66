{{- range $process := include "order-saga.servers" . | splitList " " }}
{{- $this := list $ $process }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  {{- include "order-saga.metadata" $this | nindent 2 }}
spec:
  maxUnavailable: {{ (get $.Values $process).maxUnavailable | toJson }}
  {{- /* A pod that cannot start must not block a node's drain. */}}
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels:
      {{- include "order-saga.selector" $this | nindent 6 }}
{{- end }}
