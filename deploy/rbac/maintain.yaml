# The account of `kobe node maintain` and `kobe node retire`, for a CronJob or a pipeline. The three roles named kobe-maintain also let a
# person run `kobe node status`, `history`, `freeze` and `cancel`: add your team's group to the subjects of their bindings.
apiVersion: v1
kind: Namespace
metadata: {name: kobe-maintain}
---
apiVersion: v1
kind: ServiceAccount
metadata: {name: kobe-maintain, namespace: kobe-maintain}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: kobe-maintain}
rules:
  # A run does not get nodes, but `kubectl uncordon` and `kubectl label`, which it may advise, do.
  - {apiGroups: [""], resources: [nodes], verbs: [get, list, watch, patch]}
  - {apiGroups: [""], resources: [pods], verbs: [get, list, watch]}
  - {apiGroups: [""], resources: [pods/eviction], verbs: [create]}
  - {apiGroups: [""], resources: [events], verbs: [list, watch, create, patch]}
  - apiGroups: [""]
    resources: [services, namespaces, persistentvolumes, persistentvolumeclaims, limitranges, resourcequotas, serviceaccounts]
    verbs: [list, watch]
  - {apiGroups: [apps], resources: [daemonsets, deployments, replicasets, statefulsets], verbs: [list, watch]}
  - {apiGroups: [batch], resources: [cronjobs, jobs], verbs: [list, watch]}
  - {apiGroups: [resource.k8s.io], resources: [resourceslices], verbs: [list, watch]}
  - {apiGroups: [scheduling.k8s.io], resources: [priorityclasses], verbs: [list, watch]}
  - {apiGroups: [node.k8s.io], resources: [runtimeclasses], verbs: [list, watch]}
  - {apiGroups: [policy], resources: [poddisruptionbudgets], verbs: [list, watch]}
  - {apiGroups: [storage.k8s.io], resources: [csinodes, volumeattachments], verbs: [list, watch]}
  - apiGroups: [admissionregistration.k8s.io]
    resources: [mutatingwebhookconfigurations, validatingwebhookconfigurations]
    verbs: [list, watch]
  - {nonResourceURLs: [/readyz, /readyz/etcd], verbs: [get]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: kobe-maintain}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: kobe-maintain}
subjects: [{kind: ServiceAccount, name: kobe-maintain, namespace: kobe-maintain}]
---
# The record and the lock of a run, the history of all runs, and what the cluster knows of the rounds of a file with waves.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: kobe-maintain, namespace: kube-system}
rules:
  - {apiGroups: ["", coordination.k8s.io], resources: [configmaps, leases], verbs: [create]}
  - {apiGroups: ["", coordination.k8s.io], resources: [configmaps, leases], resourceNames: [kobe-maintain], verbs: [get, update, delete]}
  - {apiGroups: [""], resources: [configmaps], resourceNames: [kobe-maintain-history, kobe-maintain-rounds], verbs: [get, update]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: kobe-maintain, namespace: kube-system}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: kobe-maintain}
subjects: [{kind: ServiceAccount, name: kobe-maintain, namespace: kobe-maintain}]
---
# A node's Lease shows that its kubelet is up.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: kobe-maintain, namespace: kube-node-lease}
rules:
  - {apiGroups: [coordination.k8s.io], resources: [leases], verbs: [get]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: kobe-maintain, namespace: kube-node-lease}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: kobe-maintain}
subjects: [{kind: ServiceAccount, name: kobe-maintain, namespace: kobe-maintain}]
---
# The remaining roles are optional, and grant nothing until you bind them. Bind each in the namespace that its comment names:
#
#   kubectl -n kube-system create rolebinding kobe-maintain-control --clusterrole kobe-maintain-control \
#     --serviceaccount kobe-maintain:kobe-maintain
#
# Optional, in kube-system: with --group control, Kobe asks each API server whether it is ready.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: kobe-maintain-control}
rules:
  - {apiGroups: [""], resources: [pods/proxy], verbs: [get]}
---
# Optional, in the namespace of --room-namespace: with --make-room, Kobe creates placeholders. Whoever may create Jobs can run any image
# under the ServiceAccounts of that namespace.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: kobe-maintain-make-room}
rules:
  - {apiGroups: [batch], resources: [jobs], verbs: [list, create, patch, delete]}
  - {apiGroups: [""], resources: [pods], verbs: [create]}
  - {apiGroups: [""], resources: [events], verbs: [list]}
---
# Optional, in each namespace with a Deployment that starts its new pod first. Whoever may patch Deployments can run any image under the
# ServiceAccounts of that namespace.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: kobe-maintain-start-first}
rules:
  - {apiGroups: [apps], resources: [deployments], verbs: [patch]}
---
# Optional, in the namespace of Prometheus: for the checks p99-below and error-rate-below.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: kobe-maintain-prometheus}
rules:
  - {apiGroups: [""], resources: [services/proxy], verbs: [get]}
---
# Optional, in the namespace of Rook: for the check ceph-is-healthy.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: kobe-maintain-ceph}
rules:
  - {apiGroups: [ceph.rook.io], resources: [cephclusters], verbs: [list]}
---
# Optional, with a ClusterRoleBinding: the check pod-network-works looks up its node and its peer.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: kobe-maintain-probe-reader}
rules:
  - {apiGroups: [""], resources: [nodes], verbs: [get]}
  - {apiGroups: [discovery.k8s.io], resources: [endpointslices], verbs: [list]}
---
# Optional, in the namespace of its --namespace: the check pod-network-works starts a pod. Whoever may create pods can run any image under
# the ServiceAccounts of that namespace.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: kobe-maintain-probe}
rules:
  - {apiGroups: [""], resources: [pods], verbs: [create, delete]}
