# Only the ReplicaSet controller may create the pods of `guarded`, and it is no administrator.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata: { name: creators }
spec:
  matchConstraints:
    objectSelector: { matchLabels: { app: guarded } }
    resourceRules: [{ operations: [CREATE], apiGroups: [""], apiVersions: [v1], resources: [pods] }]
  validations:
    - expression: request.userInfo.username == 'system:serviceaccount:kube-system:replicaset-controller'
    - expression: "!('system:masters' in request.userInfo.groups)"
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata: { name: creators }
spec: { policyName: creators, validationActions: [Deny] }
---
apiVersion: v1
kind: Pod
metadata: { name: without-group }
spec:
  securityContext: { runAsUser: 1001 }
  containers: [{ name: main, image: "shop:dev", volumeMounts: [{ name: data, mountPath: /data }] }]
  volumes:
    - name: data
      ephemeral:
        { volumeClaimTemplate: { spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Gi } } } } }
---
apiVersion: v1
kind: Pod
metadata: { name: with-group }
spec:
  securityContext: { runAsUser: 1001, fsGroup: 2000 }
  containers: [{ name: main, image: "shop:dev", volumeMounts: [{ name: data, mountPath: /data }] }]
  volumes:
    - name: data
      ephemeral:
        { volumeClaimTemplate: { spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Gi } } } } }
---
# The node has room for one pod with this port.
apiVersion: v1
kind: Pod
metadata: { name: modest }
spec:
  containers: [{ name: main, image: "shop:dev", ports: [{ containerPort: 8080, hostPort: 8080 }] }]
