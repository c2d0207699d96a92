# Optional, in the managed cluster besides nodes.yaml, in `drain.makeRoom.namespace`: Kobe creates placeholders, so that an autoscaler adds
# nodes before pods are evicted. Whoever may create Jobs can run any image under the ServiceAccounts of that namespace.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: kobe-make-room
  namespace: kube-system
rules:
  - apiGroups: [batch]
    resources: [jobs]
    verbs: [list, create, patch, delete]
  # Only as a dry run, to learn why a policy would deny the pod of the Job.
  - apiGroups: [""]
    resources: [pods]
    verbs: [create]
  # An autoscaler says only in Events why it adds no node.
  - apiGroups: [""]
    resources: [events]
    verbs: [list]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: kobe-make-room
  namespace: kube-system
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: kobe-make-room
subjects:
  - kind: ServiceAccount
    name: kobe-operator
    namespace: kobe-system
