{{- if .Values.admin.enabled }}
apiVersion: v1
kind: Pod
metadata:
  name: kobe-test
  {{- include "kobe.metadata" . | nindent 2 }}
    app.kubernetes.io/component: test
  annotations:
    helm.sh/hook: test
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
spec:
  restartPolicy: Never
  automountServiceAccountToken: false
  {{- include "kobe.pod" . | nindent 2 }}
  containers:
    - name: client
      {{- include "kobe.container" . | nindent 6 }}
      {{- with .Values.tests.pool }}
      args: [with-lease, {{ quote . }}, --, "true"]
      {{- else }}
      args: [pools]
      {{- end }}
      env:
        - name: KOBE_ENDPOINT
          valueFrom:
            configMapKeyRef: {name: kobe-client, key: endpoint}
        - name: KOBE_TOKEN
          valueFrom:
            secretKeyRef: {name: kobe-admin, key: token}
        - name: KOBE_CA
          value: /etc/kobe/ca.crt
      volumeMounts:
        - {name: client, mountPath: /etc/kobe}
        - {name: tmp, mountPath: /tmp}
  volumes:
    - name: client
      configMap: {name: kobe-client}
    - name: tmp
      emptyDir: {}
{{- end }}
