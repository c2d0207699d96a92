# What the operator may do on its host cluster. Everything it keeps is in its own namespace (a Role); cluster-wide it has three
# rights. `test/e2e/operator/role.test.ts` runs it with these and no others.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: kobe-operator
  namespace: kobe-system
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: kobe-operator
  namespace: kobe-system
rules:
  # Kinds it looks after: pools and their members, leases, standing clusters and operations on them.
  - apiGroups: [kobe.kunobi.ninja]
    resources: [clusterinstances, clusterleases, managedclusters, nodeoperations]
    verbs: [get, list, watch, create, patch, delete]
  - apiGroups: [kobe.kunobi.ninja]
    resources: [clusterpools]
    verbs: [get, list, watch, patch]
  - apiGroups: [kobe.kunobi.ninja]
    resources:
      - clusterpools/status
      - clusterinstances/status
      - clusterleases/status
      - managedclusters/status
      - nodeoperations/status
    verbs: [patch]
  # Members name their pool as an owner that waits for them; asked for where OwnerReferencesPermissionEnforcement is on.
  - apiGroups: [kobe.kunobi.ninja]
    resources: [clusterpools/finalizers]
    verbs: [update]
  # Kinds it only reads.
  - apiGroups: [kobe.kunobi.ninja]
    resources: [accesspolicies, bootstrapconfigs]
    verbs: [list, watch]
  # Kubeconfigs of members, tokens of leases and of policies, kubeconfigs of standing clusters.
  - apiGroups: [""]
    resources: [secrets]
    verbs: [get, list, watch, create, patch, delete]
  # The leases that each principal was admitted for, which makes quotas exact over several replicas; the machines of simulated nodes.
  # Rotate and freeze triggers. The places of teams under a pool's limit.
  - apiGroups: [""]
    resources: [configmaps]
    verbs: [get, list, watch, create, update, patch, delete]
  # What it did and why; the notes of an operation are read back.
  - apiGroups: [""]
    resources: [events]
    verbs: [list, watch, create, patch]
  # Jobs of bootstraps, and their pods to tell why one failed. A verified cleanup deletes both and looks for them.
  - apiGroups: [batch]
    resources: [jobs]
    verbs: [get, list, create, delete]
  - apiGroups: [""]
    resources: [pods]
    verbs: [get, list, delete]
  # One of several replicas leads.
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    verbs: [get, create, update]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: kobe-operator
  namespace: kobe-system
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: kobe-operator
subjects:
  - kind: ServiceAccount
    name: kobe-operator
    namespace: kobe-system
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: kobe-operator
rules:
  # Installs its kinds; not needed with --no-install-crds.
  - apiGroups: [apiextensions.k8s.io]
    resources: [customresourcedefinitions]
    verbs: [get, create, patch]
  # Asks whose token a ServiceAccount policy is shown.
  - apiGroups: [authentication.k8s.io]
    resources: [tokenreviews]
    verbs: [create]
  # Embedded members of a state folder may belong to objects of any namespace: none is destroyed before all were looked at.
  - apiGroups: [kobe.kunobi.ninja]
    resources: [clusterinstances]
    verbs: [list]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: kobe-operator
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: kobe-operator
subjects:
  - kind: ServiceAccount
    name: kobe-operator
    namespace: kobe-system
