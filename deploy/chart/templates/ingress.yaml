{{- define "kobe.nginxAnnotations" -}}
nginx.ingress.kubernetes.io/backend-protocol: HTTPS
# Watches, exec sessions and large manifests of leased clusters pass through.
nginx.ingress.kubernetes.io/proxy-read-timeout: "3600"
nginx.ingress.kubernetes.io/proxy-send-timeout: "3600"
nginx.ingress.kubernetes.io/proxy-body-size: "0"
{{- end }}
{{- if .Values.ingress.enabled }}
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: kobe
  {{- include "kobe.metadata" . | nindent 2 }}
  annotations: {{- mergeOverwrite (include "kobe.nginxAnnotations" . | fromYaml) (default dict .Values.ingress.annotations) | toYaml | nindent 4 }}
spec:
  {{- with .Values.ingress.className }}
  ingressClassName: {{ quote . }}
  {{- end }}
  tls:
    - hosts: [{{ include "kobe.publicHost" . | quote }}]
      {{- with include "kobe.tlsSecret" . }}
      secretName: {{ quote . }}
      {{- end }}
  rules:
    - host: {{ include "kobe.publicHost" . | quote }}
      http:
        paths:
          - path: /
            pathType: Prefix
            backend:
              service:
                name: kobe
                port: {name: https}
{{- end }}
