apiVersion: shop.example/v1
kind: Shelf
metadata: { name: top }
colour: "{{ .Values.colour }}"
---
apiVersion: v1
kind: Secret
metadata: { name: till }
stringData: { code: "1234" }
---
apiVersion: batch/v1
kind: Job
metadata:
  name: stock
  annotations: { helm.sh/hook: post-install }
spec:
  template:
    spec:
      restartPolicy: Never
      containers:
        - { name: stock, image: "{{ .Values.hookImage }}", command: ["true"] }
