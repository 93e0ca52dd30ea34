{{- if not .Values.auth.existingSecret }}
apiVersion: v1
kind: Secret
metadata: {{- include "throttle.metadata" . | nindent 2 }}
data:
  admin-token: {{ lookup "v1" "Secret" .Release.Namespace (include "throttle.name" .) | dig "data" "admin-token" (randAlphaNum 40 | b64enc) | quote }}
{{- end }}
