{{- define "order-saga.secretsFolder" -}}
/etc/order-saga/secrets
{{- end }}

{{/* The secrets that the process gets: the Secret's name, its key and the path's variable, by file name. */}}
{{- define "order-saga.secrets" -}}
{{- $root := first . }}
{{- $process := last . }}
{{- $files := dict }}
{{- range $name, $use := $root.Files.Get "files/secrets.yaml" | fromYaml }}
  {{- $source := get ($root.Values.secrets | default dict) $name }}
  {{- $isUsed := or (not $use.service) (get $root.Values $use.service).enabled }}
  {{- if and $source $isUsed (has $process $use.to) }}
    {{- $variable := ternary $name (print $name "_FILE") (hasKey $use "isPath") }}
    {{- $_ := set $files $name (dict "name" $source.name "key" ($source.key | default $name) "variable" $variable) }}
  {{- end }}
{{- end }}
{{- toJson $files }}
{{- end }}

{{/* The user's variables for the process. Its own win over those for all. */}}
{{- define "order-saga.userEnv" -}}
{{- $root := first . }}
{{- $values := get $root.Values (last .) }}
{{- $env := deepCopy ($root.Values.env | default dict) }}
{{- range $name, $value := $values.env }}{{ $_ := set $env $name $value }}{{ end }}
{{- toJson $env }}
{{- end }}

{{- define "order-saga.heapMi" -}}
{{- $limit := .resources.limits.memory }}
{{- $limitMi := mul (regexFind "^[0-9]+" $limit | atoi) (ternary 1024 1 (hasSuffix "Gi" $limit)) }}
{{- div (mul $limitMi .heapPercent) 100 }}
{{- end }}

{{/* The container's `env`. */}}
{{- define "order-saga.env" -}}
{{- $root := first . }}
{{- $process := last . }}
{{- $values := get $root.Values $process }}
{{- $facts := include "order-saga.facts" . | fromYaml }}
{{- $env := include "order-saga.userEnv" . | fromJson }}

{{- $heap := printf "--max-old-space-size=%s" (include "order-saga.heapMi" $values) }}
{{- $_ := set $env "NODE_OPTIONS" (list $heap $env.NODE_OPTIONS | compact | join " ") }}
{{- with $facts.port }}{{ $_ := set $env $facts.portVariable (toString .) }}{{ end }}

{{- /* The job calls Temporal too, so that a wrong address or key stops a rollout before it replaces a pod. */}}
{{- if has $process (list "api" "worker" "migrate") }}
  {{- $_ := set $env "TEMPORAL_ADDRESS" $root.Values.temporal.address }}
  {{- $_ := set $env "TEMPORAL_NAMESPACE" $root.Values.temporal.namespace }}
{{- end }}

{{- if has $process (list "api" "worker") }}
  {{- range $service, $offers := dict "payment" "pending,capture,refunds,changes" "inventory" "returns" }}
    {{- $_ := set $env (print (upper $service) "_URL") (include "order-saga.url" (list $root $service)) }}
    {{- $variable := print (upper $service) "_CAPABILITIES" }}
    {{- if and (get $root.Values $service).enabled (not (get $env $variable)) }}
      {{- $_ := set $env $variable $offers }}
    {{- end }}
  {{- end }}
{{- end }}

{{- if has $process (list "api" "worker" "payment") }}
  {{- with $root.Values.payment.provider }}{{ $_ := set $env "PAYMENT_PROVIDER" . }}{{ end }}
  {{- if $env.OUTBOUND_PROXY }}
    {{- $direct := list }}
    {{- range without (include "order-saga.servers" $root | splitList " ") "worker" }}
      {{- $direct = append $direct (include "order-saga.name" (list $root .)) }}
    {{- end }}
    {{- $_ := set $env "NO_PROXY" (append $direct $env.NO_PROXY | compact | join ",") }}
  {{- end }}
{{- end }}

{{- /* The demo service notifies the API. In a worker's pod, the command line uses the address. */}}
{{- if has $process (list "worker" "payment") }}
  {{- $_ := set $env "ORDER_SAGA_URL" (include "order-saga.url" (list $root "api")) }}
{{- end }}

{{- range $file, $secret := include "order-saga.secrets" . | fromJson }}
  {{- $_ := unset $env $file }}
  {{- $_ := set $env $secret.variable (printf "%s/%s" (include "order-saga.secretsFolder" $root) $file) }}
{{- end }}

{{- $list := list }}
{{- range $name, $value := $env }}
  {{- /* Kubernetes would expand $(NAME), and turn $$ into $. */}}
  {{- $list = append $list (dict "name" $name "value" (replace "$" "$$" $value)) }}
{{- end }}
{{- range $name, $source := $values.secretEnv }}
  {{- $reference := dict "name" $source.name "key" ($source.key | default $name) }}
  {{- $list = append $list (dict "name" $name "valueFrom" (dict "secretKeyRef" $reference)) }}
{{- end }}
{{- toYaml $list }}
{{- end }}
