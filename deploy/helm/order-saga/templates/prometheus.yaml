{{- $metadata := include "order-saga.metadata" (list . "monitoring") | fromYaml }}
{{- $_ := mergeOverwrite $metadata.labels (.Values.prometheus.labels | default dict) }}
{{- if .Values.prometheus.podMonitor }}
---
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  {{- toYaml $metadata | nindent 2 }}
spec:
  selector:
    matchLabels:
      {{- include "order-saga.releaseSelector" . | nindent 6 }}
  podMetricsEndpoints:
    - port: http
      path: /metrics
      {{- with (.Values.secrets).METRICS_TOKEN }}
      authorization:
        credentials: { name: {{ quote .name }}, key: {{ .key | default "METRICS_TOKEN" | quote }} }
      {{- end }}
{{- end }}
{{- if .Values.prometheus.rules }}
{{- $groups := (.Files.Get "files/alerts.yaml" | fromYaml).groups }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  {{- toYaml $metadata | nindent 2 }}
spec:
  groups:
    {{- $groups | toYaml | nindent 4 }}
{{- end }}
