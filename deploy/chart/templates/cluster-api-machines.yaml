{{- range (.Values.rbac.clusterApi).machineNamespaces }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: kobe-cluster-api-machines
  namespace: {{ . | quote }}
  labels: {{- include "kobe.labels" $ | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: kobe-cluster-api-machines
subjects:
  - kind: ServiceAccount
    name: kobe-operator
    namespace: {{ $.Release.Namespace | quote }}
{{- end }}
