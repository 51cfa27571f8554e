apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}
  labels: {{- include "csm.labels" . | nindent 4 }}
  annotations: {{ toJson .Values.service.annotations }}
spec:
  type: {{ .Values.service.type }}
  selector: {{- include "csm.labels" . | nindent 4 }}
  ports:
    - {name: api, port: 9640}
    - {name: agents, port: 9641}
    - {name: pki, port: 9643}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}-peers
  labels: {{- include "csm.labels" . | nindent 4 }}
spec:
  clusterIP: None
  # Controllers must find each other before they are ready.
  publishNotReadyAddresses: true
  selector: {{- include "csm.labels" . | nindent 4 }}
  ports:
    - {name: cluster, port: 9642}
    - {name: metrics, port: 9644}
