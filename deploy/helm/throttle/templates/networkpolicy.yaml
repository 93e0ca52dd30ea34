{{- if .Values.networkPolicy.enabled }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {{- include "throttle.metadata" . | nindent 2 }}
spec:
  podSelector:
    matchLabels: {{- include "throttle.selector" . | nindent 6 }}
  policyTypes: [Ingress]
  ingress:
    - from: {{- toYaml .Values.networkPolicy.from | nindent 8 }}
      ports:
        - port: 8080
        - port: 8081
        - port: 6380
    {{- if .Values.cluster.enabled }}
        {{- if .Values.cluster.gateway }}
        - port: 30000
        {{- end }}
    - from:
        - podSelector:
            matchLabels: {{- include "throttle.selector" . | nindent 14 }}
      ports:
        - port: 11111
    {{- end }}
{{- end }}
