{{- if eq .Values.tls.source "certManager" }}
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: kobe
  {{- include "kobe.metadata" . | nindent 2 }}
spec:
  secretName: {{ include "kobe.tlsSecret" . }}
  {{ include "kobe.publicHostIsIp" . | empty | ternary "dnsNames" "ipAddresses" }}: [{{ include "kobe.publicHost" . | quote }}]
  issuerRef: {{- toYaml .Values.tls.issuerRef | nindent 4 }}
{{- end }}
