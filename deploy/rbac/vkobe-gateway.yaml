# In addition to vkobe.yaml, for pools with `backend.vkobe.ingress.gateway`. The admission policy of that file confines the
# bindings to the namespaces of guests.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: kobe-vkobe-bind-gateway
rules:
  - apiGroups: [rbac.authorization.k8s.io]
    resources: [clusterroles]
    resourceNames: [kobe-vkobe-gateway]
    verbs: [bind]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: kobe-vkobe-bind-gateway
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: kobe-vkobe-bind-gateway
subjects:
  - kind: ServiceAccount
    name: kobe-operator
    namespace: kobe-system
---
# A syncer and the operator, in the namespace of one guest.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: kobe-vkobe-gateway
rules:
  # The syncer looks for the host copy of an Ingress, although it creates none.
  - apiGroups: [networking.k8s.io]
    resources: [ingresses]
    verbs: [get, list, watch]
  - apiGroups: [gateway.networking.k8s.io]
    resources: [httproutes]
    verbs: [get, list, watch, create, patch, delete, deletecollection]
