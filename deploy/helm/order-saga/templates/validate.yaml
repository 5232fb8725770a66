{{- /* The rules that involve several values. values.schema.json checks each value alone. */}}
{{- $problems := list }}
{{- $secrets := .Values.secrets | default dict }}
{{- $payment := .Values.payment }}
{{- $servers := include "order-saga.servers" . | splitList " " }}

{{- if not .Values.image.repository }}
  {{- $problems = append $problems "image.repository is required. No image is published: build the Dockerfile, and push it." }}
{{- end }}
{{- if not .Values.temporal.address }}
  {{- $problems = append $problems "temporal.address is required: the host:port of your Temporal server." }}
{{- end }}
{{- if not (regexMatch "^[a-z][-a-z0-9]*$" (include "order-saga.prefix" .)) }}
  {{- $problems = append $problems (printf "The release's name %q cannot begin a Service's name, which starts with a letter and has no dot. Set fullnameOverride." .Release.Name) }}
{{- end }}

{{- /* Which secrets are needed, and why. */}}
{{- $needed := dict "DATABASE_URL" "for the API and the workers" }}
{{- range $name := list "payment" "inventory" }}
  {{- $service := get $.Values $name }}
  {{- $secretUrl := print (upper $name) "_URL" }}
  {{- if and (hasKey $secrets $secretUrl) (or $service.enabled $service.url) }}
    {{- $problems = append $problems (printf "secrets.%s names your own service. Set %s.enabled to false, and leave out %s.url." $secretUrl $name $name) }}
  {{- end }}
  {{- if $service.enabled }}
    {{- range list "DATABASE_URL" "TOKEN" }}
      {{- $_ := set $needed (printf "%s_%s" (upper $name) .) (printf "for the bundled %s service" $name) }}
    {{- end }}
    {{- if $service.url }}
      {{- $problems = append $problems (printf "%s.url is set, but the bundled service is enabled. Set %s.enabled to false, or remove the URL." $name $name) }}
    {{- end }}
  {{- else if not (or $service.url (hasKey $secrets $secretUrl)) }}
    {{- $problems = append $problems (printf "%s.url is required if %s.enabled is false." $name $name) }}
  {{- end }}
{{- end }}

{{- if and $payment.enabled (not $payment.provider) }}
  {{- $problems = append $problems "payment.provider is required: stripe, or demo, which moves no money. For your own service, set payment.enabled to false, and payment.url." }}
{{- else if and (not $payment.enabled) $payment.provider }}
  {{- $problems = append $problems "payment.provider applies only to the bundled service. Remove it, because payment.enabled is false." }}
{{- else if eq (toString $payment.provider) "stripe" }}
  {{- $_ := set $needed "STRIPE_SECRET_KEY" "for Stripe" }}
{{- else if and (not $payment.enabled) $secrets.STRIPE_SECRET_KEY }}
  {{- $problems = append $problems "secrets.STRIPE_SECRET_KEY is set, but payment.enabled is false, so no order would be charged with it." }}
{{- end }}

{{- if .Values.ingress.enabled }}
  {{- if not .Values.ingress.host }}
    {{- $problems = append $problems "ingress.host is required if ingress.enabled is true." }}
  {{- end }}
  {{- if not (include "order-saga.userEnv" (list . "api") | fromJson).TRUST_PROXY }}
    {{- $problems = append $problems "env.TRUST_PROXY is required with an ingress: the subnet of its controller. Otherwise all callers share one address and its rate limit." }}
  {{- end }}
{{- end }}

{{- range $name, $why := $needed }}
  {{- if not (get $secrets $name) }}
    {{- $problems = append $problems (printf "secrets.%s is required %s." $name $why) }}
  {{- end }}
{{- end }}

{{- range $servers }}
  {{- $values := get $.Values . }}
  {{- if $values.autoscaling.enabled }}
    {{- if gt (int64 $values.autoscaling.minReplicas) (int64 $values.autoscaling.maxReplicas) }}
      {{- $problems = append $problems (printf "%s.autoscaling.minReplicas must not exceed maxReplicas." .) }}
    {{- end }}
    {{- if not (or ($values.resources.requests).cpu $values.resources.limits.cpu) }}
      {{- $problems = append $problems (printf "%s.resources.requests.cpu is required for autoscaling." .) }}
    {{- end }}
  {{- end }}
{{- end }}

{{- /* The variables that have another home, and what to do instead. */}}
{{- $reserved := dict
  "PAYMENT_PROVIDER" "Set payment.provider"
  "PAYMENT_URL" "Set payment.url"
  "INVENTORY_URL" "Set inventory.url"
  "TEMPORAL_ADDRESS" "Set temporal.address"
  "TEMPORAL_NAMESPACE" "Set temporal.namespace"
  "ORDER_SAGA_URL" "The chart sets it" }}
{{- range .Files.Get "files/processes.yaml" | fromYaml }}
  {{- with .portVariable }}{{ $_ := set $reserved . "The chart sets it" }}{{ end }}
{{- end }}
{{- range $name, $use := .Files.Get "files/secrets.yaml" | fromYaml }}
  {{- if or (not (or $use.isPath $use.mayBePlain)) (hasKey $secrets $name) }}
    {{- range list $name (print $name "_FILE") }}
      {{- $_ := set $reserved . (get $reserved . | default (printf "Name an existing Secret in secrets.%s" $name)) }}
    {{- end }}
  {{- end }}
{{- end }}

{{- $maps := dict "env" .Values.env }}
{{- range $process := append $servers "migrate" }}
  {{- $values := get $.Values $process }}
  {{- $_ := set $maps (print $process ".env") $values.env }}
  {{- $_ := set $maps (print $process ".secretEnv") $values.secretEnv }}
  {{- $names := list }}
  {{- range include "order-saga.env" (list $ $process) | fromYamlArray }}
    {{- if has .name $names }}
      {{- $problems = append $problems (printf "%s.secretEnv.%s is also set in env or by the chart." $process .name) }}
    {{- end }}
    {{- $names = append $names .name }}
  {{- end }}
{{- end }}
{{- range $path, $map := $maps }}
  {{- range $name, $_ := $map }}
    {{- with get $reserved $name }}
      {{- $problems = append $problems (printf "%s.%s is not allowed. %s." $path $name .) }}
    {{- end }}
  {{- end }}
{{- end }}

{{- if $problems }}
  {{- fail (printf "The values are not usable:\n  %s" (join "\n  " $problems)) }}
{{- end }}
