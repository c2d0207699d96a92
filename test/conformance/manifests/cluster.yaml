apiVersion: v1
kind: ConfigMap
metadata: { name: settings }
data: { url: "https://example.com" }
binaryData: { logo: AAEC }
---
apiVersion: v1
kind: Secret
metadata: { name: tls }
type: kubernetes.io/tls
data: { tls.crt: AAEC }
stringData: { tls.key: key }
---
apiVersion: v1
kind: ServiceAccount
metadata: { name: web }
imagePullSecrets: [{ name: registry }]
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: { name: data }
spec:
  accessModes: [ReadWriteOnce]
  storageClassName: fast
  volumeMode: Filesystem
  resources: { requests: { storage: 1Gi } }
  dataSourceRef: { apiGroup: snapshot.storage.k8s.io, kind: VolumeSnapshot, name: nightly }
---
apiVersion: v1
kind: PersistentVolume
metadata: { name: local }
spec:
  accessModes: [ReadWriteOnce]
  capacity: { storage: 10Gi }
  storageClassName: local
  persistentVolumeReclaimPolicy: Retain
  local: { path: /mnt/disk }
  nodeAffinity:
    {
      required:
        {
          nodeSelectorTerms: [{ matchExpressions: [{ key: kubernetes.io/hostname, operator: In, values: [node-1] }] }],
        },
    }
---
apiVersion: v1
kind: PersistentVolume
metadata: { name: cloud }
spec:
  { accessModes: [ReadWriteMany], capacity: { storage: 10Gi }, csi: { driver: disk.example.com, volumeHandle: disk-1 } }
---
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata: { name: fast }
provisioner: disk.example.com
parameters: { type: ssd }
reclaimPolicy: Retain
volumeBindingMode: WaitForFirstConsumer
---
apiVersion: storage.k8s.io/v1
kind: CSIDriver
metadata: { name: disk.example.com }
spec: { fsGroupPolicy: File, volumeLifecycleModes: [Persistent] }
---
apiVersion: v1
kind: ResourceQuota
metadata: { name: team }
spec: { hard: { pods: "10", requests.cpu: "4", count/jobs.batch: "5" }, scopes: [NotTerminating] }
---
apiVersion: v1
kind: LimitRange
metadata: { name: team }
spec:
  limits:
    - { type: Container, min: { cpu: 10m }, defaultRequest: { cpu: 100m }, default: { cpu: 500m }, max: { cpu: "2" } }
    - { type: PersistentVolumeClaim, max: { storage: 10Gi } }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: { name: reader }
rules: [{ apiGroups: [apps], resources: [deployments], resourceNames: [web], verbs: [get] }]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: { name: metrics, namespace: monitoring }
rules: [{ nonResourceURLs: [/metrics], verbs: [get] }]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: { name: metrics }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: metrics }
subjects:
  [
    { kind: ServiceAccount, name: prometheus, namespace: monitoring },
    { apiGroup: rbac.authorization.k8s.io, kind: Group, name: ops },
  ]
---
apiVersion: scheduling.k8s.io/v1
kind: PriorityClass
metadata: { name: batch }
value: 1000
preemptionPolicy: Never
---
apiVersion: node.k8s.io/v1
kind: RuntimeClass
metadata: { name: gvisor }
handler: runsc
---
apiVersion: coordination.k8s.io/v1
kind: Lease
metadata: { name: leader }
spec: { holderIdentity: web-1, leaseDurationSeconds: 15 }
---
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingWebhookConfiguration
metadata: { name: injector }
webhooks:
  - name: inject.example.com
    admissionReviewVersions: [v1]
    sideEffects: None
    failurePolicy: Ignore
    reinvocationPolicy: IfNeeded
    timeoutSeconds: 5
    clientConfig: { service: { namespace: mesh, name: injector, path: /inject, port: 443 } }
    namespaceSelector: { matchLabels: { inject: enabled } }
    rules: [{ operations: [CREATE], apiGroups: ["*"], apiVersions: [v1], resources: [pods], scope: Namespaced }]
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingWebhookConfiguration
metadata: { name: policy }
webhooks:
  [
    {
      name: policy.example.com,
      admissionReviewVersions: [v1],
      sideEffects: None,
      clientConfig: { url: "https://policy.invalid/check" },
    },
  ]
---
apiVersion: events.k8s.io/v1
kind: Event
metadata: { name: scaled }
eventTime: "2020-01-01T00:00:00.000000Z"
type: Normal
reason: Scaled
action: Scale
note: Scaled to 3
reportingController: example.com/scaler
reportingInstance: scaler-1
regarding: { kind: Deployment, namespace: default, name: web }
series: { count: 2, lastObservedTime: "2020-01-01T00:01:00.000000Z" }
