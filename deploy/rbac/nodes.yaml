# What changing the nodes of a standing cluster needs, in that cluster. For the cluster the operator runs in (`connection.inCluster`)
# it is applied beside operator.yaml; in any other one for the user of the kubeconfig that the ManagedCluster names.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: kobe-nodes
rules:
  # Cordoned, marked, and seen coming back; deleted once their machine is terminated.
  - apiGroups: [""]
    resources: [nodes]
    verbs: [list, watch, patch, delete]
  # Evicted; deleted only where an operation says that budgets do not count.
  - apiGroups: [""]
    resources: [pods]
    verbs: [get, list, watch, delete]
  - apiGroups: [""]
    resources: [pods/eviction]
    verbs: [create]
  - apiGroups: [policy]
    resources: [poddisruptionbudgets]
    verbs: [list, watch]
  - apiGroups: [apps]
    resources: [daemonsets]
    verbs: [list, watch]
  # How the run of each node ended, as an Event at the node; and why the pods of a StatefulSet are not created.
  - apiGroups: [""]
    resources: [events]
    verbs: [list, watch, create, patch]
  # How many pods each workload wants. Without this right, no operation waits for them to be Ready.
  - apiGroups: [apps]
    resources: [deployments, replicasets, statefulsets]
    verbs: [list, watch]
  # A Job that an eviction would fail for good is waited for. The plan names these if they are missing.
  - apiGroups: [batch]
    resources: [cronjobs, jobs]
    verbs: [list, watch]
  # A changed node must offer as many devices as before.
  - apiGroups: [resource.k8s.io]
    resources: [resourceslices]
    verbs: [list, watch]
  # The last pod of a webhook that would have to admit its own successor is not evicted.
  - apiGroups: [admissionregistration.k8s.io]
    resources: [mutatingwebhookconfigurations, validatingwebhookconfigurations]
    verbs: [list, watch]
  # A last Ready pod is not evicted if its successor would be refused.
  - apiGroups: [""]
    resources: [limitranges, resourcequotas, serviceaccounts]
    verbs: [list, watch]
  - apiGroups: [scheduling.k8s.io]
    resources: [priorityclasses]
    verbs: [list, watch]
  - apiGroups: [node.k8s.io]
    resources: [runtimeclasses]
    verbs: [list, watch]
  # A node is stopped when its volumes have let go.
  - apiGroups: [storage.k8s.io]
    resources: [volumeattachments]
    verbs: [list]
  # No machine is terminated with the only copy of a volume. Without this right, none is terminated at all.
  - apiGroups: [""]
    resources: [persistentvolumes]
    verbs: [list, watch]
  # Where evicted pods fit, which pods serve, and whether a load balancer needs time to let go of a node. The plan names those that are missing.
  - apiGroups: [""]
    resources: [persistentvolumeclaims, namespaces, services]
    verbs: [list, watch]
  - apiGroups: [storage.k8s.io]
    resources: [csinodes]
    verbs: [list, watch]
  # Health checks that are Jobs; leave it out where there are none.
  - apiGroups: [batch]
    resources: [jobs]
    verbs: [get, create, delete]
  # Before an upgrade: kinds with a beta version that some release removes. Not needed with allowRemovedApis.
  - apiGroups: [admissionregistration.k8s.io]
    resources: [validatingadmissionpolicies, validatingadmissionpolicybindings, mutatingadmissionpolicies, mutatingadmissionpolicybindings]
    verbs: [list]
  - apiGroups: [autoscaling]
    resources: [horizontalpodautoscalers]
    verbs: [list]
  - apiGroups: [certificates.k8s.io]
    resources: [clustertrustbundles, podcertificaterequests]
    verbs: [list]
  - apiGroups: [storagemigration.k8s.io]
    resources: [storageversionmigrations]
    verbs: [list]
  - apiGroups: [coordination.k8s.io]
    resources: [leasecandidates]
    verbs: [list]
  - apiGroups: [flowcontrol.apiserver.k8s.io]
    resources: [flowschemas, prioritylevelconfigurations]
    verbs: [list]
  - apiGroups: [networking.k8s.io]
    resources: [ipaddresses, servicecidrs]
    verbs: [list]
  - apiGroups: [resource.k8s.io]
    resources: [deviceclasses, resourceclaims, resourceclaimtemplates]
    verbs: [list]
  - apiGroups: [storage.k8s.io]
    resources: [csistoragecapacities, volumeattributesclasses]
    verbs: [list]
  # The checks of the API server, etcd among them.
  - nonResourceURLs: [/readyz, /readyz/etcd]
    verbs: [get]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: kobe-nodes
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: kobe-nodes
subjects:
  - kind: ServiceAccount
    name: kobe-operator
    namespace: kobe-system
---
# Control nodes of kubeadm: the API server on each is asked for /readyz.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: kobe-nodes
  namespace: kube-system
rules:
  - apiGroups: [""]
    resources: [pods/proxy]
    verbs: [get]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: kobe-nodes
  namespace: kube-system
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: kobe-nodes
subjects:
  - kind: ServiceAccount
    name: kobe-operator
    namespace: kobe-system
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: kobe-node-leases
  namespace: kube-node-lease
rules:
  # A node's Lease shows a loss of power before the node turns NotReady. If you leave it out, the Ready condition decides.
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    verbs: [get]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: kobe-node-leases
  namespace: kube-node-lease
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: kobe-node-leases
subjects:
  - kind: ServiceAccount
    name: kobe-operator
    namespace: kobe-system
