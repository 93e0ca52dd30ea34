{{- if .Values.prometheusRule.enabled }}
{{- $alerts := .Files.Get "files/alerts.yaml" | replace `job="throttle"` (printf "job=%q, namespace=%q" (include "throttle.name" .) .Release.Namespace) }}
{{- if not (contains "- alert:" $alerts) }}
{{- fail "files/alerts.yaml has no alerts, because this checkout has lost its symbolic links. Copy deploy/prometheus/alerts.yaml there, or use the packaged chart." }}
{{- end }}
{{- with .Values.prometheusRule.runbookBaseUrl }}
{{- $alerts = replace "runbook: " (printf "runbook_url: %s/" (trimSuffix "/" .)) $alerts }}
{{- end }}
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata: {{- include "throttle.metadata" . | nindent 2 }}
    {{- with .Values.prometheusRule.labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec: {{- nindent 2 $alerts }}
{{- end }}
