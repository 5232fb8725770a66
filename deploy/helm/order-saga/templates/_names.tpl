{{/* A template that takes a list expects the root context and a process's name. */}}

{{- define "order-saga.prefix" -}}
{{ .Values.fullnameOverride | default .Release.Name }}
{{- end }}

{{- define "order-saga.name" -}}
{{ include "order-saga.prefix" (first .) }}-{{ last . }}
{{- end }}

{{/* The long-running processes of this release, separated by spaces. */}}
{{- define "order-saga.servers" -}}
api worker{{ if .Values.payment.enabled }} payment{{ end }}{{ if .Values.inventory.enabled }} inventory{{ end }}
{{- end }}

{{/* The process's entry in files/processes.yaml. */}}
{{- define "order-saga.facts" -}}
{{ get ((first .).Files.Get "files/processes.yaml" | fromYaml) (last .) | toYaml }}
{{- end }}

{{/* The address of the process's Service, or of the user's own service. */}}
{{- define "order-saga.url" -}}
{{- $own := (get (first .).Values (last .)).url }}
{{- $port := (include "order-saga.facts" . | fromYaml).port }}
{{- $own | default (printf "http://%s:%v" (include "order-saga.name" .) $port) }}
{{- end }}

{{- define "order-saga.releaseSelector" -}}
app.kubernetes.io/name: order-saga
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{- define "order-saga.selector" -}}
{{ include "order-saga.releaseSelector" (first .) }}
app.kubernetes.io/component: {{ last . }}
{{- end }}

{{- define "order-saga.metadata" -}}
{{- $root := first . -}}
name: {{ include "order-saga.name" . | quote }}
namespace: {{ $root.Release.Namespace | quote }}
labels:
  {{- include "order-saga.selector" . | nindent 2 }}
  app.kubernetes.io/version: {{ $root.Chart.AppVersion | quote }}
  app.kubernetes.io/managed-by: {{ $root.Release.Service }}
  helm.sh/chart: {{ printf "%s-%s" $root.Chart.Name $root.Chart.Version | replace "+" "_" }}
{{- end }}
