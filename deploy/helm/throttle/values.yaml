image:
  # Required. Build the Dockerfile, and push the image to a registry of yours.
  repository: ""
  # By default, the chart's appVersion.
  tag: ""
  pullPolicy: IfNotPresent
  pullSecrets: []

rules:
  # The rule file: --set-file rules.text=rules.yaml. A change restarts no pod.
  text: |
    version: 1
    rules:
      - id: per-user
        key: [user]
        limit: { algorithm: token-bucket, capacity: 20, refill: 10/s }
  # A ConfigMap with the key rules.yaml, instead of text.
  existingConfigMap: ""
  # With false, the file only seeds an empty store, and rules are edited over the API.
  readOnly: true

auth:
  # A Secret with the key admin-token. Without it, Helm generates a token at the first install.
  # Set it for Argo CD or "helm template", which would generate another token each time.
  existingSecret: ""
  # A Secret with the key tokens.json, from "throttle tokens create".
  tokensSecret: ""
  askNeedsToken: false

# The volume of a single server.
persistence:
  size: 2Gi
  storageClass: ""

cluster:
  enabled: false
  replicas: 3
  # A rollout leaves each silo this long to hand over its buckets. See docs/sizing.md.
  handoverSeconds: 60
  # postgres or redis
  store: postgres
  # Required for a cluster: a Secret with the store's connection string under storeKey.
  storeSecret: ""
  storeKey: connection
  # A Secret with tls.crt, tls.key and ca.crt, for mTLS between the silos.
  tlsSecret: ""
  # Opens port 30000 for Orleans clients. They need no token, so set tlsSecret, too.
  gateway: false

# A Secret with tls.crt and tls.key. It encrypts HTTP, gRPC and the Redis protocol.
tlsSecret: ""
# "[::]" for IPv6.
listenAddress: 0.0.0.0
# The networks of proxies that call /v1/forward-auth, such as the pod network.
trustedProxies: []
# json or simple
logFormat: json

drain:
  # A stopping pod of a cluster still accepts requests for this long, until the Service has dropped it.
  delaySeconds: 10
  timeoutSeconds: 150

service:
  type: ClusterIP
  annotations: {}

networkPolicy:
  enabled: true
  # The peers that may call; by default, the pods of this namespace. Add your ingress and Prometheus.
  from:
    - podSelector: {}

# For the Prometheus Operator.
serviceMonitor:
  enabled: false
  labels: {}
  interval: 30s
  # A Secret with a token of the scope read under the key token. By default, the admin token.
  tokenSecret: ""
  tlsConfig: {}
prometheusRule:
  enabled: false
  labels: {}
  # The address under which you serve this repository's files. It makes each runbook a link.
  runbookBaseUrl: ""

# The memory limit also bounds the number of buckets.
resources:
  requests: { cpu: 500m, memory: 1Gi }
  limits: { memory: 1Gi }

podSecurityContext:
  runAsNonRoot: true
  runAsUser: 1654
  runAsGroup: 1654
  fsGroup: 1654
  seccompProfile: { type: RuntimeDefault }

extraArgs: []
extraEnv: []
extraVolumes: []
extraVolumeMounts: []
podAnnotations: {}
podLabels: {}
nodeSelector: {}
tolerations: []
affinity: {}
priorityClassName: ""
