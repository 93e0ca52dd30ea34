apiVersion: v1
kind: Service
metadata: {{- include "throttle.metadata" . | nindent 2 }}
  annotations: {{- toYaml .Values.service.annotations | nindent 4 }}
spec:
  type: {{ .Values.service.type }}
  selector: {{- include "throttle.selector" . | nindent 4 }}
  ports:
    - { name: http, port: 8080, targetPort: http, appProtocol: {{ include "throttle.scheme" . }} }
    - { name: grpc, port: 8081, targetPort: grpc }
    - { name: redis, port: 6380, targetPort: redis, appProtocol: tcp }
---
# One DNS record for each ready pod, for gRPC clients that choose a server themselves.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "throttle.name" . }}-pods
  namespace: {{ quote .Release.Namespace }}
  labels: {{- include "throttle.labels" . | nindent 4 }}
spec:
  clusterIP: None
  selector: {{- include "throttle.selector" . | nindent 4 }}
  ports:
    - { name: grpc, port: 8081, targetPort: grpc }
