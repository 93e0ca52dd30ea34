{{- if not .Values.rules.existingConfigMap }}
apiVersion: v1
kind: ConfigMap
metadata: {{- include "throttle.metadata" . | nindent 2 }}
data:
  rules.yaml: {{ quote .Values.rules.text }}
{{- end }}
