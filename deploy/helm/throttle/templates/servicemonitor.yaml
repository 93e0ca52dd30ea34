{{- if .Values.serviceMonitor.enabled }}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata: {{- include "throttle.metadata" . | nindent 2 }}
    {{- with .Values.serviceMonitor.labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  selector:
    matchLabels: {{- include "throttle.selector" . | nindent 6 }}
  endpoints:
    - port: http
      scheme: {{ include "throttle.scheme" . }}
      interval: {{ .Values.serviceMonitor.interval }}
      authorization:
        credentials:
          name: {{ .Values.serviceMonitor.tokenSecret | default (include "throttle.adminSecret" .) | quote }}
          key: {{ if .Values.serviceMonitor.tokenSecret }}token{{ else }}admin-token{{ end }}
      {{- with .Values.serviceMonitor.tlsConfig }}
      tlsConfig: {{- toYaml . | nindent 8 }}
      {{- end }}
{{- end }}
