# What the operator needs for the snapshots of k3s and vkobe pools, in the namespace KOBE_VELERO_NAMESPACE. Whoever may create
# pods in a namespace has its Secrets and ServiceAccounts. `test/release/backends/velero/` runs the operator with these rights.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: kobe-velero
  namespace: velero
rules:
  - apiGroups: [velero.io]
    resources: [backupstoragelocations]
    verbs: [get]
  - apiGroups: [""]
    resources: [pods]
    verbs: [get, list, create, delete]
  # The bucket's keys, the kubeconfig of each pod, and the record of each snapshot.
  - apiGroups: [""]
    resources: [secrets]
    verbs: [get, create, delete]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: kobe-velero
  namespace: velero
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: kobe-velero
subjects:
  - kind: ServiceAccount
    name: kobe-operator
    namespace: kobe-system
