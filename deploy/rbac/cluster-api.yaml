# What the operator needs for pools of Cluster API clusters. `test/release/capi` runs the backend with these rights.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: kobe-cluster-api
  namespace: kobe-system
rules:
  - apiGroups: [cluster.x-k8s.io]
    resources: [clusters]
    verbs: [get, list, watch, create, delete]
  # Only for pools without a ClusterClass. Each provider has kinds of its own.
  - apiGroups: [infrastructure.cluster.x-k8s.io, controlplane.cluster.x-k8s.io]
    resources: ["*"]
    verbs: [get, create, delete]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: kobe-cluster-api
  namespace: kobe-system
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: kobe-cluster-api
subjects:
  - kind: ServiceAccount
    name: kobe-operator
    namespace: kobe-system
---
# Classes and kinds are checked before anything is created. A ClusterClass may be in any namespace.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: kobe-cluster-api-classes
rules:
  - apiGroups: [cluster.x-k8s.io]
    resources: [clusterclasses]
    verbs: [get]
  - apiGroups: [apiextensions.k8s.io]
    resources: [customresourcedefinitions]
    verbs: [get]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: kobe-cluster-api-classes
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: kobe-cluster-api-classes
subjects:
  - kind: ServiceAccount
    name: kobe-operator
    namespace: kobe-system
