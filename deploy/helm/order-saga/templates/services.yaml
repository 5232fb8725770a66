{{- range $process := include "order-saga.servers" . | splitList " " }}
{{- $this := list $ $process }}
{{- $facts := include "order-saga.facts" $this | fromYaml }}
{{- if $facts.service }}
---
apiVersion: v1
kind: Service
metadata:
  {{- include "order-saga.metadata" $this | nindent 2 }}
  {{- if and (eq $process "api") ($.Values.service).annotations }}
  annotations:
    {{- toYaml $.Values.service.annotations | nindent 4 }}
  {{- end }}
spec:
  selector:
    {{- include "order-saga.selector" $this | nindent 4 }}
  ports:
    - { name: http, port: {{ $facts.port }}, targetPort: http }
{{- end }}
{{- end }}
