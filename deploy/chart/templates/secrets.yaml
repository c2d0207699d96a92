# The operator fills these in, so that no key is stored in the release and every rendering is the same.
apiVersion: v1
kind: Secret
metadata:
  name: kobe-ca
  {{- include "kobe.metadata" . | nindent 2 }}
  annotations: {{- include "kobe.keep" . | nindent 4 }}
{{- if .Values.admin.enabled }}
---
apiVersion: v1
kind: Secret
metadata:
  name: kobe-admin
  {{- include "kobe.metadata" . | nindent 2 }}
data:
  rules.json: {{ toJson .Values.admin.rules | b64enc }}
  {{- $given := has .Values.tls.source (list "secret" "certManager") | ternary (include "kobe.tlsSecret" .) "" }}
  settings.json: {{ dict "publicUrl" .Values.publicUrl "tlsSecret" $given "tlsOffload" (eq .Values.tls.source "offload") | toJson | b64enc }}
{{- end }}
