{{- $cluster := .Values.cluster.enabled }}
{{- $scheme := include "throttle.scheme" . | upper }}
{{- $secrets := dict "admin" (include "throttle.adminSecret" .) "tokens" .Values.auth.tokensSecret "tls" .Values.tlsSecret }}
{{- if $cluster }}
{{- $_ := set $secrets "store" (required "A cluster needs cluster.storeSecret: a Secret with the store's connection string." .Values.cluster.storeSecret) }}
{{- $_ := set $secrets "cluster-tls" .Values.cluster.tlsSecret }}
{{- else if .Values.cluster.storeSecret }}
{{- fail "cluster.storeSecret is set, but a single server does not use it; set cluster.enabled=true." }}
{{- end }}
apiVersion: apps/v1
kind: {{ ternary "Deployment" "StatefulSet" $cluster }}
metadata: {{- include "throttle.metadata" . | nindent 2 }}
spec:
  selector:
    matchLabels: {{- include "throttle.selector" . | nindent 6 }}
  {{- if $cluster }}
  replicas: {{ .Values.cluster.replicas }}
  # A Deployment does not wait for a stopping pod. This pause lets each silo hand over its buckets before the next one stops.
  minReadySeconds: {{ add .Values.drain.delaySeconds .Values.cluster.handoverSeconds }}
  progressDeadlineSeconds: {{ add .Values.drain.delaySeconds .Values.cluster.handoverSeconds 600 }}
  strategy:
    rollingUpdate: { maxSurge: 1, maxUnavailable: 0 }
  {{- else }}
  replicas: 1
  serviceName: {{ include "throttle.name" . }}-pods
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.persistence.storageClass }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources:
          requests: { storage: {{ .Values.persistence.size }} }
  {{- end }}
  template:
    metadata:
      labels: {{- merge (include "throttle.labels" . | fromYaml) .Values.podLabels | toYaml | nindent 8 }}
      annotations: {{- toYaml .Values.podAnnotations | nindent 8 }}
    spec:
      automountServiceAccountToken: false
      # Service links would add variables that begin with THROTTLE_, as settings do.
      enableServiceLinks: false
      terminationGracePeriodSeconds: {{ add .Values.drain.delaySeconds .Values.drain.timeoutSeconds 10 }}
      securityContext: {{- toYaml .Values.podSecurityContext | nindent 8 }}
      imagePullSecrets: {{- toYaml .Values.image.pullSecrets | nindent 8 }}
      {{- pick .Values "nodeSelector" "tolerations" "affinity" "priorityClassName" | toYaml | nindent 6 }}
      {{- if $cluster }}
      topologySpreadConstraints:
        {{- range list "kubernetes.io/hostname" "topology.kubernetes.io/zone" }}
        - topologyKey: {{ . }}
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {{- include "throttle.selector" $ | nindent 14 }}
        {{- end }}
      {{- end }}
      containers:
        - name: throttle
          image: "{{ required "Set image.repository to the image that you have built from the Dockerfile." .Values.image.repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}"
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          args: {{- include "throttle.args" . | nindent 12 }}
          env:
            - name: POD_IP
              valueFrom:
                fieldRef: { fieldPath: status.podIP }
            - name: THROTTLE_Logging__Console__FormatterName
              value: {{ .Values.logFormat }}
            {{- with .Values.extraEnv }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
          ports:
            - { name: http, containerPort: 8080 }
            - { name: grpc, containerPort: 8081 }
            - { name: redis, containerPort: 6380 }
          # Longer than the five minutes for which a silo waits for its store and for the others.
          startupProbe:
            httpGet: { path: /health/live, port: http, scheme: {{ $scheme }} }
            periodSeconds: 2
            timeoutSeconds: 2
            failureThreshold: 180
          readinessProbe:
            httpGet: { path: /health/ready, port: http, scheme: {{ $scheme }} }
            periodSeconds: 3
            timeoutSeconds: 3
            failureThreshold: 2
          livenessProbe:
            httpGet: { path: /health/live, port: http, scheme: {{ $scheme }} }
            timeoutSeconds: 5
            failureThreshold: 6
          resources: {{- toYaml .Values.resources | nindent 12 }}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          # No subPath: Kubernetes does not update such a mount.
          volumeMounts:
            - { name: tmp, mountPath: /tmp }
            - { name: rules, mountPath: /etc/throttle/rules, readOnly: true }
            {{- range $volume, $secret := $secrets }}
            {{- if $secret }}
            - { name: {{ $volume }}, mountPath: /etc/throttle/{{ $volume }}, readOnly: true }
            {{- end }}
            {{- end }}
            {{- if not $cluster }}
            - { name: data, mountPath: /data }
            {{- end }}
            {{- with .Values.extraVolumeMounts }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
      volumes:
        - name: tmp
          emptyDir: {}
        - name: rules
          configMap: { name: {{ .Values.rules.existingConfigMap | default (include "throttle.name" .) | quote }} }
        {{- range $volume, $secret := $secrets }}
        {{- if $secret }}
        - name: {{ $volume }}
          secret: { secretName: {{ quote $secret }} }
        {{- end }}
        {{- end }}
        {{- with .Values.extraVolumes }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
