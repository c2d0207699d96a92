{{- if and .Values.members.enabled .Values.members.createNamespace }}
apiVersion: v1
kind: Namespace
metadata:
  name: {{ quote .Values.members.namespace }}
  labels:
    {{- include "kobe.labels" . | nindent 4 }}
    pod-security.kubernetes.io/enforce: privileged
  annotations: {{- include "kobe.keep" . | nindent 4 }}
{{- end }}
