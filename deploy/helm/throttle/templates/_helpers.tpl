{{/* A StatefulSet's name may have at most 52 characters. */}}
{{- define "throttle.name" -}}
{{ ternary .Release.Name (printf "%s-throttle" .Release.Name) (contains "throttle" .Release.Name) | trunc 52 | trimSuffix "-" }}
{{- end }}

{{- define "throttle.selector" -}}
app.kubernetes.io/name: throttle
app.kubernetes.io/instance: {{ quote .Release.Name }}
{{- end }}

{{- define "throttle.labels" -}}
{{ include "throttle.selector" . }}
app.kubernetes.io/version: {{ quote .Chart.AppVersion }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
{{- end }}

{{/* Ends with the labels, so that a template can add more. */}}
{{- define "throttle.metadata" -}}
name: {{ include "throttle.name" . }}
namespace: {{ quote .Release.Namespace }}
labels: {{- include "throttle.labels" . | nindent 2 }}
{{- end }}

{{- define "throttle.adminSecret" -}}
{{ .Values.auth.existingSecret | default (include "throttle.name" .) }}
{{- end }}

{{- define "throttle.scheme" -}}
{{ if .Values.tlsSecret }}https{{ else }}http{{ end }}
{{- end }}

{{- define "throttle.args" -}}
- serve
- --urls={{ include "throttle.scheme" . }}://{{ .Values.listenAddress }}:8080
- --grpc-port={{ .Values.listenAddress }}:8081
- --redis-port={{ .Values.listenAddress }}:6380
- --gateway-port={{ ternary 30000 0 (and .Values.cluster.enabled .Values.cluster.gateway) }}
- --rules=/etc/throttle/rules/rules.yaml
- {{ ternary "--rules-read-only" "--watch=false" .Values.rules.readOnly }}
- --admin-token-file=/etc/throttle/admin/admin-token
- --ask-needs-token={{ .Values.auth.askNeedsToken }}
- --drain-delay={{ ternary .Values.drain.delaySeconds 0 .Values.cluster.enabled }}s
- --drain-timeout={{ .Values.drain.timeoutSeconds }}s
{{- if .Values.auth.tokensSecret }}
- --tokens=/etc/throttle/tokens/tokens.json
{{- end }}
{{- with .Values.trustedProxies }}
- {{ printf "--trusted-proxies=%s" (join "," .) | quote }}
{{- end }}
{{- if .Values.tlsSecret }}
- --certificate=/etc/throttle/tls/tls.crt
- --certificate-key=/etc/throttle/tls/tls.key
- --grpc-tls
- --redis-tls
{{- end }}
{{- if .Values.cluster.enabled }}
- --{{ .Values.cluster.store }}-file=/etc/throttle/store/{{ .Values.cluster.storeKey }}
- --advertised-address=$(POD_IP)
{{- if .Values.cluster.tlsSecret }}
- --cluster-ca=/etc/throttle/cluster-tls/ca.crt
- --cluster-certificate=/etc/throttle/cluster-tls/tls.crt
- --cluster-certificate-key=/etc/throttle/cluster-tls/tls.key
{{- end }}
{{- else }}
- --data=/data/throttle
{{- end }}
{{- range .Values.extraArgs }}
- {{ quote . }}
{{- end }}
{{- end }}
