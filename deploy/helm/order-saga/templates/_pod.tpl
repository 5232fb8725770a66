{{/*
The pod template of a process. It ends inside the container's fields, which the caller may continue.
It refers to no object of the release, because the migration job runs before any exists.
*/}}
{{- define "order-saga.pod" -}}
{{- $root := first . }}
{{- $process := last . }}
{{- $values := get $root.Values $process }}
{{- $image := $root.Values.image -}}
metadata:
  labels:
    {{- merge (include "order-saga.selector" . | fromYaml) ($values.podLabels | default dict) | toYaml | nindent 4 }}
  {{- with $values.podAnnotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  {{- if eq $process "migrate" }}
  restartPolicy: Never
  {{- else }}
  terminationGracePeriodSeconds: {{ include "order-saga.graceSeconds" . }}
  {{- if not (hasKey $values "topologySpreadConstraints") }}
  topologySpreadConstraints:
    - topologyKey: kubernetes.io/hostname
      maxSkew: 1
      whenUnsatisfiable: ScheduleAnyway
      labelSelector:
        matchLabels:
          {{- include "order-saga.selector" . | nindent 10 }}
  {{- end }}
  {{- end }}
  {{- with pick $values "nodeSelector" "tolerations" "affinity" "topologySpreadConstraints" "priorityClassName" }}
  {{- toYaml . | nindent 2 }}
  {{- end }}
  {{- with $root.Values.serviceAccountName }}
  serviceAccountName: {{ quote . }}
  {{- end }}
  automountServiceAccountToken: false
  enableServiceLinks: false
  {{- /* As process 1, Node would ignore a SIGTERM that arrives before its handler is installed. */}}
  shareProcessNamespace: true
  {{- with $image.pullSecrets }}
  imagePullSecrets:
    {{- range . }}
    - name: {{ quote . }}
    {{- end }}
  {{- end }}
  securityContext:
    runAsNonRoot: true
    seccompProfile: { type: RuntimeDefault }
    {{- range $name, $id := $root.Values.podSecurityContext }}
    {{ $name }}: {{ int64 $id }}
    {{- end }}
  volumes:
    - name: tmp
      emptyDir: { sizeLimit: 64Mi }
    - name: secrets
      projected:
        {{- /* 0440: the files belong to root and to the fsGroup. */}}
        defaultMode: 288
        sources:
          {{- range $file, $secret := include "order-saga.secrets" . | fromJson }}
          - secret:
              name: {{ quote $secret.name }}
              items: [{ key: {{ quote $secret.key }}, path: {{ $file }} }]
          {{- end }}
  containers:
    - name: {{ $process }}
      image: "{{ $image.repository }}:{{ $image.tag | default $root.Chart.AppVersion }}{{ with $image.digest }}@{{ . }}{{ end }}"
      imagePullPolicy: {{ $image.pullPolicy }}
      command: [node, {{ (include "order-saga.facts" . | fromYaml).script }}]
      env:
        {{- include "order-saga.env" . | nindent 8 }}
      resources:
        {{- toYaml $values.resources | nindent 8 }}
      securityContext:
        readOnlyRootFilesystem: true
        allowPrivilegeEscalation: false
        capabilities: { drop: [ALL] }
      volumeMounts:
        - { name: tmp, mountPath: /tmp }
        - { name: secrets, mountPath: {{ include "order-saga.secretsFolder" $root }}, readOnly: true }
      terminationMessagePolicy: FallbackToLogsOnError
{{- end }}

{{/* A process refuses connections after SIGTERM, so the signal waits until no proxy sends it any. */}}
{{- define "order-saga.drainSeconds" -}}
10
{{- end }}

{{/* A process ends itself 15 s after SIGTERM at the latest, and a worker after STEP_TIMEOUT_MS + 17.5 s. */}}
{{- define "order-saga.graceSeconds" -}}
{{- if eq (last .) "worker" }}
  {{- $stepMs := (include "order-saga.userEnv" . | fromJson).STEP_TIMEOUT_MS | default "10000" | atoi }}
  {{- add 20 (div (add $stepMs 999) 1000) }}
{{- else }}
  {{- add 20 (include "order-saga.drainSeconds" .) }}
{{- end }}
{{- end }}
