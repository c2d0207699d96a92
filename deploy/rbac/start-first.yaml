# Optional, in the managed cluster besides nodes.yaml: Kobe restarts a Deployment that has opted in, so that its new pod is Ready before
# the old one goes. Whoever may patch Deployments can run any image under the ServiceAccounts of their namespaces.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: kobe-start-first
rules:
  - apiGroups: [apps]
    resources: [deployments]
    verbs: [patch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: kobe-start-first
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: kobe-start-first
subjects:
  - kind: ServiceAccount
    name: kobe-operator
    namespace: kobe-system
