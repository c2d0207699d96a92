{{- if .Values.serviceMonitor.enabled }}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: kobe
  namespace: {{ quote .Release.Namespace }}
  labels: {{- mergeOverwrite (include "kobe.labels" . | fromYaml) (default dict .Values.serviceMonitor.labels) | toYaml | nindent 4 }}
spec:
  selector:
    matchLabels: {app.kubernetes.io/name: kobe}
  endpoints:
    - port: https
      scheme: https
      path: /metrics
      interval: {{ quote .Values.serviceMonitor.interval }}
      {{- if not (include "kobe.metricsAreOpen" .) }}
      authorization:
        credentials: {name: kobe-metrics, key: token}
      {{- end }}
      tlsConfig:
        serverName: kobe.{{ .Release.Namespace }}.svc
        ca:
          configMap: {name: kobe-client, key: ca.crt}
{{- end }}
