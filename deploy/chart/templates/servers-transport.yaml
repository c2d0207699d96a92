{{- if include "kobe.withTraefik" . }}
# Traefik verifies the pods' certificate, by default against their IP addresses and its system CAs.
apiVersion: traefik.io/v1alpha1
kind: ServersTransport
metadata:
  name: kobe
  {{- include "kobe.metadata" . | nindent 2 }}
spec:
  serverName: kobe.{{ .Release.Namespace }}.svc
  {{- /* Older versions of Traefik 3 lack `rootCAs`. */}}
  rootCAsSecrets: [kobe-ca]
{{- end }}
