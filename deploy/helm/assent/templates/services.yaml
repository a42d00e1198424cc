# Routes clients and participants to any ready coordinator.
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}
  labels: {{- include "assent.labels" . | nindent 4 }}
spec:
  selector: {{- include "assent.labels" . | nindent 4 }}
  ports:
    - {name: {{ include "assent.scheme" . }}, port: 8080, targetPort: http}
---
# Gives each coordinator a stable DNS name. The nodes must be able to reach each other before they are ready.
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}-nodes
  labels: {{- include "assent.labels" . | nindent 4 }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {{- include "assent.labels" . | nindent 4 }}
  ports:
    - {name: {{ include "assent.scheme" . }}, port: 8080, targetPort: http}
    - {name: raft, port: 9080, targetPort: raft}
