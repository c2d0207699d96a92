# The nodes share the kernel and the files of the outer machine, so a real restart command must never run on them.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata: { name: no-real-restart }
spec:
  failurePolicy: Fail
  matchConstraints:
    objectSelector: { matchLabels: { app.kubernetes.io/managed-by: kobe-operator } }
    resourceRules: [{ apiGroups: [""], apiVersions: [v1], resources: [pods], operations: [CREATE] }]
  validations:
    - expression: >-
        !object.spec.?hostPID.orValue(false) || object.spec.containers.all(c, c.?args.orValue([]) == ['/run/end-machine'])
      message: the only restart command on a test cluster is /run/end-machine
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata: { name: no-real-restart }
spec: { policyName: no-real-restart, validationActions: [Deny] }
