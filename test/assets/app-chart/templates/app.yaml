apiVersion: apps/v1
kind: Deployment
metadata: { name: app }
spec:
  selector: { matchLabels: { app: app } }
  template:
    metadata:
      labels: { app: app }
      annotations: {{ toJson .Values.podAnnotations }}
    spec:
      containers: [{ name: main, image: "{{ .Values.image }}" }]
