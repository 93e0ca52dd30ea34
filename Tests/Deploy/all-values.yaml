# Turns on every optional part of the chart that Kubernetes itself can validate.
image: { tag: "1", pullSecrets: [{ name: pull }] }
rules: { existingConfigMap: rules, readOnly: false }
auth: { existingSecret: admin, tokensSecret: tokens, askNeedsToken: true }
cluster: { enabled: true, replicas: 5, storeSecret: store, storeKey: uri, tlsSecret: silos, gateway: true }
tlsSecret: tls
listenAddress: "[::]"
trustedProxies: [10.0.0.0/8, "fd00::/8"]
service: { type: LoadBalancer, annotations: { team: api } }
networkPolicy: { from: [{ namespaceSelector: {} }] }
extraArgs: [--max-buckets, "1000"]
extraEnv: [{ name: OTEL_SERVICE_NAME, value: limits }]
extraVolumes: [{ name: envoy, configMap: { name: envoy } }]
extraVolumeMounts: [{ name: envoy, mountPath: /etc/envoy }]
podAnnotations: { team: api }
podLabels: { team: api }
nodeSelector: { pool: api }
tolerations: [{ key: pool, operator: Exists }]
priorityClassName: high
