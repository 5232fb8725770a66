# docs/kubernetes.md has the steps, and deploy/helm/example-values.yaml is a start for your own values.
# You can copy this folder into another repository, or make the chart a dependency with `condition: order-saga.enabled`.
# It does not use Temporal's Worker Controller, so leave worker versioning off.

image:
  # Required. No image is published: build the Dockerfile, and push it.
  repository: ''
  # Empty: the chart's appVersion.
  tag: ''
  # Such as sha256:9f86…. It wins over the tag.
  digest: ''
  pullPolicy: IfNotPresent
  # The names of existing Secrets.
  pullSecrets: []

temporal:
  # Required: host:port.
  address: ''
  namespace: default

# Existing Secrets, by variable: `DATABASE_URL: { name: <Secret>, key: <key> }`. The key defaults to the variable's name.
# files/secrets.yaml lists the variables. These are required:
# - DATABASE_URL
# - API_KEYS, unless Postgres already stores a client
# - PAYMENT_DATABASE_URL and PAYMENT_TOKEN, for the bundled payment service
# - INVENTORY_DATABASE_URL and INVENTORY_TOKEN, for the bundled inventory service
# - STRIPE_SECRET_KEY, for Stripe
# If a private authority signed the certificate of Postgres, supply it as NODE_EXTRA_CA_CERTS.
secrets: {}

# Other variables of .env.example, for all processes. Quote every value, because YAML would change 1000000, 010 and on.
# The workers' grace period follows STEP_TIMEOUT_MS.
env: {}

# Each process below also accepts:
# - env: variables of this process only.
# - secretEnv: variables from Secrets that `secrets` does not know, such as `POINTS_TOKEN: { name: points }`.
# - podAnnotations, podLabels, nodeSelector, tolerations, affinity, topologySpreadConstraints and priorityClassName,
#   as in Kubernetes. By default, the replicas prefer different nodes.
api:
  # Ignored with autoscaling.
  replicas: 2
  # How many pods a node drain may stop at once: a number or a percentage.
  maxUnavailable: 1
  # The memory limit is required, in Mi or Gi. Without a memory request, Kubernetes requests the limit.
  resources:
    requests: { cpu: 250m }
    limits: { memory: 512Mi }
  # Node's heap limit, as a share of the memory limit.
  heapPercent: 60
  # Scales on CPU use, as a share of the request. It needs the cluster's metrics server.
  autoscaling: { enabled: false, minReplicas: 2, maxReplicas: 4, cpuPercent: 70 }

worker:
  replicas: 2
  maxUnavailable: 1
  resources:
    requests: { cpu: 500m }
    limits: { memory: 1Gi }
  # Applies twice, because the workflow thread has its own heap. Temporal's native core needs the rest.
  heapPercent: 35
  autoscaling: { enabled: false, minReplicas: 2, maxReplicas: 8, cpuPercent: 70 }

payment:
  # For your own service, set false and `url`. List what it offers in env.PAYMENT_CAPABILITIES.
  # A URL with a password goes in secrets.PAYMENT_URL instead.
  enabled: true
  url: ''
  # Required for the bundled service: stripe, or demo, which confirms orders and moves no money.
  # To open the demo's approval page in a browser, run `kubectl port-forward service/<release>-payment 3001`, and set
  # env.PAYMENT_PUBLIC_URL to http://127.0.0.1:3001.
  provider: ''
  replicas: 2
  maxUnavailable: 1
  resources:
    requests: { cpu: 100m }
    limits: { memory: 384Mi }
  heapPercent: 60
  autoscaling: { enabled: false, minReplicas: 2, maxReplicas: 4, cpuPercent: 70 }

inventory:
  # For your own service, set false and `url`. List what it offers in env.INVENTORY_CAPABILITIES.
  # A URL with a password goes in secrets.INVENTORY_URL instead.
  enabled: true
  url: ''
  replicas: 2
  maxUnavailable: 1
  resources:
    requests: { cpu: 100m }
    limits: { memory: 384Mi }
  heapPercent: 60
  autoscaling: { enabled: false, minReplicas: 2, maxReplicas: 4, cpuPercent: 70 }

# The job that runs `order-saga migrate` before each install and upgrade.
migrate:
  resources:
    requests: { cpu: 100m }
    limits: { memory: 384Mi }
  heapPercent: 60

# The API's Service.
service:
  # Some ingress controllers, such as GKE's, take their timeouts from here.
  annotations: {}

# Exposes the API. It requires env.TRUST_PROXY.
ingress:
  enabled: false
  host: ''
  className: ''
  # An existing Secret with the host's certificate. Empty: the Ingress has no TLS section.
  tlsSecretName: ''
  # Set the controller's timeouts here (docs/deployment.md#behind-a-reverse-proxy).
  annotations: {}

# Objects for the Prometheus Operator.
prometheus:
  # A PodMonitor that scrapes every process.
  podMonitor: false
  # A PrometheusRule with grafana/alerts.yaml. The alerts cover all releases that one Prometheus scrapes.
  rules: false
  # The labels that your Prometheus selects these objects by.
  labels: {}

# An existing ServiceAccount. Its token is not mounted, because no process calls Kubernetes.
serviceAccountName: ''

# The image's user. On OpenShift, set all three to null.
podSecurityContext: { runAsUser: 1000, runAsGroup: 1000, fsGroup: 1000 }

# The prefix of every object's name. Empty: the release's name.
fullnameOverride: ''
