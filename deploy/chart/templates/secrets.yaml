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
{{- end }}
{{- if and .Values.ingress.enabled (eq .Values.tls.source "kobe") }}
---
# Opaque, because a kubernetes.io/tls Secret cannot be created without its keys.
apiVersion: v1
kind: Secret
metadata:
  name: {{ include "kobe.tlsSecret" . }}
  {{- include "kobe.metadata" . | nindent 2 }}
{{- end }}
