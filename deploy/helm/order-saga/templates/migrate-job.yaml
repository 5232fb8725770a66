{{- $this := list . "migrate" -}}
apiVersion: batch/v1
kind: Job
metadata:
  {{- include "order-saga.metadata" $this | nindent 2 }}
  annotations:
    helm.sh/hook: pre-install,pre-upgrade
    {{- /* A failed job stays, with its log, until the next attempt. */}}
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
spec:
  {{- /* A migration that ends with a lock timeout is safe to repeat. */}}
  backoffLimit: 3
  template:
    {{- include "order-saga.pod" $this | nindent 4 }}
