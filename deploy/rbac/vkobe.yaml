# What the operator needs to run vkobe members, and the fixed roles that it binds for each. RBAC cannot limit a right to names
# with a prefix, so the admission policy at the end does. `test/release/backends/vkobe/` runs the backend with these rights.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: kobe-vkobe
  namespace: kobe-system
rules:
  - apiGroups: [""]
    resources: [services, serviceaccounts]
    verbs: [get, list, watch, create, patch, delete]
  - apiGroups: [apps]
    resources: [statefulsets]
    verbs: [get, list, watch, create, patch, delete]
  - apiGroups: [policy]
    resources: [poddisruptionbudgets]
    verbs: [get, list, watch, create, patch, delete]
  - apiGroups: [networking.k8s.io]
    resources: [networkpolicies]
    verbs: [get, list, watch, create, patch, delete]
  # On a host with Cilium, a member reaches the host's API only through a policy of this kind.
  - apiGroups: [cilium.io]
    resources: [ciliumnetworkpolicies]
    verbs: [get, create, patch, delete]
  # Created by the StatefulSet controller.
  - apiGroups: [""]
    resources: [pods, persistentvolumeclaims]
    verbs: [get, list, watch, delete]
  - apiGroups: [kobe.kunobi.ninja]
    resources: [kobestores]
    verbs: [get]
  - apiGroups: [kobe.kunobi.ninja]
    resources: [kobestores/status]
    verbs: [patch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: kobe-vkobe
  namespace: kobe-system
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: kobe-vkobe
subjects:
  - kind: ServiceAccount
    name: kobe-operator
    namespace: kobe-system
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: kobe-vkobe
rules:
  - apiGroups: [""]
    resources: [namespaces]
    verbs: [get, list, create, delete]
  - apiGroups: [rbac.authorization.k8s.io]
    resources: [rolebindings]
    verbs: [create]
  - apiGroups: [rbac.authorization.k8s.io]
    resources: [clusterrolebindings]
    verbs: [get, create, delete]
  - apiGroups: [rbac.authorization.k8s.io]
    resources: [clusterroles]
    resourceNames: [kobe-vkobe-guest, kobe-vkobe-syncer, kobe-vkobe-reader]
    verbs: [bind]
  # A member is gone only when the volumes of its guest are.
  - apiGroups: [""]
    resources: [persistentvolumes]
    verbs: [get, list]
  # A member that was starting on a lost node is replaced.
  - apiGroups: [""]
    resources: [nodes]
    verbs: [get]
  # The host's Service range, and the addresses of its API for network policies.
  - apiGroups: [networking.k8s.io]
    resources: [servicecidrs]
    resourceNames: [kubernetes]
    verbs: [get]
  - apiGroups: [discovery.k8s.io]
    resources: [endpointslices]
    resourceNames: [kubernetes]
    verbs: [get]
  - apiGroups: [""]
    resources: [services]
    resourceNames: [kubernetes]
    verbs: [get]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: kobe-vkobe
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: kobe-vkobe
subjects:
  - kind: ServiceAccount
    name: kobe-operator
    namespace: kobe-system
---
# The operator, in the namespace of one guest.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: kobe-vkobe-guest
rules:
  - apiGroups: [""]
    resources: [resourcequotas, limitranges]
    verbs: [create]
  - apiGroups: [networking.k8s.io]
    resources: [networkpolicies]
    verbs: [create, patch]
  - apiGroups: [""]
    resources: [pods]
    verbs: [deletecollection]
---
# A syncer, in the namespace of its guest.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: kobe-vkobe-syncer
rules:
  - apiGroups: [""]
    resources: [pods, configmaps, secrets, services, persistentvolumeclaims]
    verbs: [get, list, watch, create, update, patch, delete]
  - apiGroups: [""]
    resources: [pods/log]
    verbs: [get]
  # A WebSocket begins with GET, and SPDY with POST.
  - apiGroups: [""]
    resources: [pods/exec, pods/attach, pods/portforward]
    verbs: [get, create]
  # The status carries the verdict of a pod's readiness gates.
  - apiGroups: [""]
    resources: [pods/ephemeralcontainers, pods/resize, pods/status]
    verbs: [patch]
  - apiGroups: [""]
    resources: [events]
    verbs: [list, watch]
  - apiGroups: [discovery.k8s.io]
    resources: [endpointslices]
    verbs: [get, list, watch, create, update, patch, delete]
  - apiGroups: [policy]
    resources: [poddisruptionbudgets]
    verbs: [get, list, watch, create, update, patch, delete]
---
# A syncer, in the whole cluster.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: kobe-vkobe-reader
rules:
  - apiGroups: [""]
    resources: [nodes]
    verbs: [get, list, watch]
  - apiGroups: [storage.k8s.io]
    resources: [storageclasses]
    verbs: [get, list, watch]
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: kobe-vkobe
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: ["", rbac.authorization.k8s.io]
        apiVersions: ["*"]
        resources: [namespaces, rolebindings, clusterrolebindings]
        operations: [CREATE, DELETE]
  matchConditions:
    - name: operator
      expression: request.userInfo.username == 'system:serviceaccount:kobe-system:kobe-operator'
  variables:
    - name: kind
      expression: request.kind.kind
    - name: subject
      expression: "request.operation == 'DELETE' ? oldObject : object"
    # A RoleBinding is judged by its namespace.
    - name: name
      expression: "variables.kind == 'RoleBinding' ? namespaceObject.metadata.name : variables.subject.metadata.name"
    - name: labels
      expression: >-
        variables.kind == 'RoleBinding'
        ? (has(namespaceObject.metadata.labels) ? namespaceObject.metadata.labels : {})
        : (has(variables.subject.metadata.labels) ? variables.subject.metadata.labels : {})
    # Every policy must agree to a request, so this one also admits the namespaces of cluster-api-namespaces.yaml.
    - name: isOfClusterApi
      expression: >-
        variables.name.startsWith('kobe-capi-') && 'kobe.kunobi.ninja/pool-namespace' in variables.labels &&
        (variables.kind == 'Namespace' ||
        variables.kind == 'RoleBinding' && variables.subject.roleRef.name == 'kobe-cluster-api-member')
  validations:
    - expression: >-
        variables.isOfClusterApi ||
        variables.name.startsWith('vkobe-') && 'kobe.kunobi.ninja/member-namespace' in variables.labels
      message: Kobe may only manage what has the prefix vkobe- and the label kobe.kunobi.ninja/member-namespace
      reason: Forbidden
    - expression: >-
        request.operation == 'DELETE' || variables.kind == 'ClusterRoleBinding' ||
        ('pod-security.kubernetes.io/enforce' in variables.labels &&
        variables.labels['pod-security.kubernetes.io/enforce'] in ['baseline', 'restricted'])
      message: the namespace of a guest must enforce the Pod Security level baseline or restricted
      reason: Forbidden
    - expression: >-
        request.operation == 'DELETE' || variables.kind == 'Namespace' || variables.isOfClusterApi ||
        object.roleRef.kind == 'ClusterRole' && object.roleRef.name in
        (variables.kind == 'RoleBinding'
        ? ['kobe-vkobe-guest', 'kobe-vkobe-syncer', 'kobe-vkobe-ingress', 'kobe-vkobe-gateway', 'kobe-vkobe-pod-metrics']
        : ['kobe-vkobe-reader', 'kobe-vkobe-node-metrics'])
      message: Kobe may only bind its own roles for guests, and only kobe-vkobe-reader and kobe-vkobe-node-metrics in the cluster
      reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: kobe-vkobe
spec:
  policyName: kobe-vkobe
  validationActions: [Deny]
