{{- /* `helm upgrade --reuse-values` leaves out values that the previous chart lacked. */}}
{{- $values := default dict .Values.prometheusRule }}
{{- if $values.enabled }}
{{- $groups := list }}
{{- range $group := (.Files.Get "monitoring/alerts.yaml" | fromYaml).groups }}
{{- $rules := list }}
{{- range $rule := $group.rules }}
{{- if not (has $rule.alert (default list $values.disabled)) }}
{{- /* Alertmanager routes by namespace, and the result of absent() has no labels. */}}
{{- if hasPrefix "absent(" $rule.expr }}
{{- $_ := set $rule.labels "namespace" $.Release.Namespace }}
{{- end }}
{{- $_ := mergeOverwrite $rule.labels (default dict $values.alertLabels) }}
{{- with $values.runbookUrl }}
{{- $_ := set $rule.annotations "runbook_url" (print . "#" (lower $rule.alert)) }}
{{- end }}
{{- $rules = append $rules $rule }}
{{- end }}
{{- end }}
{{- if $rules }}
{{- $groups = append $groups (dict "name" $group.name "rules" $rules) }}
{{- end }}
{{- end }}
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: kobe
  namespace: {{ quote .Release.Namespace }}
  labels: {{- mergeOverwrite (include "kobe.labels" . | fromYaml) (default dict $values.labels) | toYaml | nindent 4 }}
spec:
  groups: {{- toYaml $groups | nindent 4 }}
{{- end }}
