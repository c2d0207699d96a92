{{- /* `helm upgrade --reuse-values` leaves out values that the previous chart lacked. */}}
{{- $values := default dict .Values.grafanaDashboards }}
{{- if $values.enabled }}
{{- range $path, $_ := .Files.Glob "monitoring/dashboards/*.json" }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ base $path | trimSuffix ".json" }}-dashboard
  namespace: {{ default $.Release.Namespace $values.namespace | quote }}
  labels: {{- mergeOverwrite (include "kobe.labels" $ | fromYaml) (dict "grafana_dashboard" "1") (default dict $values.labels) | toYaml | nindent 4 }}
  {{- with $values.annotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
data:
  {{ base $path }}: | {{- $.Files.Get $path | trim | nindent 4 }}
{{- end }}
{{- end }}
