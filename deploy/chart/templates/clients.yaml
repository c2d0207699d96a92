# The operator fills in `endpoint` and `ca.crt`.
apiVersion: v1
kind: ConfigMap
metadata:
  name: kobe-client
  {{- include "kobe.metadata" . | nindent 2 }}
{{- range include "kobe.clientNamespaces" . | splitList "," | compact }}
{{- $metadata := dict "name" "kobe-client" "namespace" . "labels" (include "kobe.labels" $ | fromYaml) | toYaml | nindent 2 }}
---
apiVersion: v1
kind: ConfigMap
metadata: {{- $metadata }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {{- $metadata }}
rules:
  - apiGroups: [""]
    resources: [configmaps]
    resourceNames: [kobe-client]
    verbs: [get, patch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {{- $metadata }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: kobe-client}
subjects:
  - {kind: ServiceAccount, name: kobe-operator, namespace: {{ quote $.Release.Namespace }}}
{{- end }}
