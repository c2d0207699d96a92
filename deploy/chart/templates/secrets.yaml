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
  {{- $rules := deepCopy .Values.admin.rules }}
  {{- /* `helm upgrade --reuse-values` brings an earlier default, which could do everything. Other rules are never widened. */}}
  {{- if eq (toJson $rules) `[{"clusters":[{"names":["*"],"verbs":["view","create","set","rollout","power","destroy"]}],"maxConcurrentLeases":100,"maxExtensions":10,"maxTtl":"24h","pools":["*"],"quarantine":["view","retry","release"]}]` }}
  {{- $_ := set (first $rules) "leases" (list "view" "release") }}
  {{- end }}
  {{- if eq (toJson $rules) `[{"clusters":[{"names":["*"],"verbs":["view","create","set","rollout","power","destroy"]}],"leases":["view","release"],"maxConcurrentLeases":100,"maxExtensions":10,"maxTtl":"24h","pools":["*"],"quarantine":["view","retry","release"]}]` }}
  {{- $_ := set (first $rules) "upgrades" (list "pause" "resume" "restart" "undo") }}
  {{- end }}
  {{- if eq (toJson $rules) `[{"clusters":[{"names":["*"],"verbs":["view","create","set","rollout","power","destroy"]}],"leases":["view","release"],"maxConcurrentLeases":100,"maxExtensions":10,"maxTtl":"24h","pools":["*"],"quarantine":["view","retry","release"],"upgrades":["pause","resume","restart","undo"]}]` }}
  {{- $_ := set (first $rules) "leases" (list "view" "extend" "release") }}
  {{- end }}
  rules.json: {{ toJson $rules | b64enc }}
  {{- $given := has .Values.tls.source (list "secret" "certManager") | ternary (include "kobe.tlsSecret" .) "" }}
  settings.json: {{ dict "publicUrl" .Values.publicUrl "tlsSecret" $given "tlsOffload" (eq .Values.tls.source "offload") | toJson | b64enc }}
{{- end }}
