{{- range $process := include "order-saga.servers" . | splitList " " }}
{{- $this := list $ $process }}
{{- $values := get $.Values $process }}
{{- $facts := include "order-saga.facts" $this | fromYaml }}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  {{- include "order-saga.metadata" $this | nindent 2 }}
spec:
  {{- if not $values.autoscaling.enabled }}
  replicas: {{ int64 $values.replicas }}
  {{- end }}
  {{- /* An old pod stops only after a new one is ready, so a misconfigured release replaces nothing. */}}
  strategy:
    type: RollingUpdate
    rollingUpdate: { maxUnavailable: 0, maxSurge: 1 }
  selector:
    matchLabels:
      {{- include "order-saga.selector" $this | nindent 6 }}
  template:
    {{- include "order-saga.pod" $this | nindent 4 }}
          ports:
            - { name: http, containerPort: {{ $facts.port }} }
          startupProbe:
            httpGet: { path: /startupz, port: http }
            periodSeconds: 2
            timeoutSeconds: 5
            failureThreshold: 150
          {{- /* It takes a minute to fail, because a restart does not help a process that is only busy. */}}
          livenessProbe:
            httpGet: { path: /healthz, port: http }
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: { path: {{ $facts.readiness }}, port: http }
            periodSeconds: 5
            timeoutSeconds: 5
            failureThreshold: 3
          {{- if $facts.service }}
          lifecycle:
            preStop:
              sleep: { seconds: {{ include "order-saga.drainSeconds" $ }} }
          {{- end }}
{{- end }}
