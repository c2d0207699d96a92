apiVersion: v1
kind: ServiceAccount
metadata:
  name: kobe-operator
  {{- include "kobe.metadata" . | nindent 2 }}
  {{- with .Values.serviceAccount.annotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
---
# What --stateless needs besides the Role kobe-operator.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: kobe-stateless
  {{- include "kobe.metadata" . | nindent 2 }}
rules:
  - apiGroups: [""]
    resources: [services]
    resourceNames: [kobe]
    verbs: [get]
  # The leader resigns when its pod is deleted, and is succeeded when its container has exited.
  - apiGroups: [""]
    resources: [pods]
    verbs: [list, watch]
  - apiGroups: [kobe.kunobi.ninja]
    resources: [accesspolicies]
    resourceNames: [kobe-admin]
    # Changing an owner reference takes `delete` under OwnerReferencesPermissionEnforcement.
    verbs: [create, patch, delete]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: kobe-stateless
  {{- include "kobe.metadata" . | nindent 2 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: kobe-stateless}
subjects:
  - {kind: ServiceAccount, name: kobe-operator, namespace: {{ quote .Release.Namespace }}}
