# The kinds that ../manifests lacks, and objects in the later states of their lives.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: { name: gadgets.example.com, labels: { team: shop }, annotations: { note: kept } }
spec:
  group: example.com
  scope: Namespaced
  names: { plural: gadgets, kind: Gadget }
  versions: [{ name: v1, served: true, storage: true, schema: { openAPIV3Schema: { type: object } } }]
---
apiVersion: apiregistration.k8s.io/v1
kind: APIService
metadata: { name: v1.local.example.com, labels: { team: shop }, annotations: { note: kept } }
spec: { group: local.example.com, version: v1, groupPriorityMinimum: 100, versionPriority: 10 }
patches:
  status:
    status:
      conditions:
        [
          {
            type: Available,
            status: "True",
            reason: Local,
            message: Local APIServices are always available,
            lastTransitionTime: "2020-01-01T00:00:00Z",
          },
        ]
---
apiVersion: flowcontrol.apiserver.k8s.io/v1
kind: PriorityLevelConfiguration
metadata: { name: batch, labels: { team: shop }, annotations: { note: kept } }
spec: { type: Limited, limited: { limitResponse: { type: Queue, queuing: { queues: 16, handSize: 4 } } } }
patches:
  status:
    status:
      conditions:
        [{ type: Ready, status: "True", reason: Done, message: done, lastTransitionTime: "2020-01-01T00:00:00Z" }]
---
apiVersion: flowcontrol.apiserver.k8s.io/v1
kind: FlowSchema
metadata: { name: batch, labels: { team: shop }, annotations: { note: kept } }
spec:
  priorityLevelConfiguration: { name: catch-all }
  distinguisherMethod: { type: ByUser }
  rules:
    - subjects: [{ kind: User, user: { name: batch } }]
      resourceRules: [{ verbs: [get], apiGroups: [apps], resources: [deployments], namespaces: [shop] }]
      nonResourceRules: [{ verbs: [get], nonResourceURLs: [/metrics] }]
patches:
  status:
    status:
      conditions:
        [{ type: Dangling, status: "False", reason: Done, message: done, lastTransitionTime: "2020-01-01T00:00:00Z" }]
---
apiVersion: v1
kind: Namespace
metadata: { name: shop, labels: { team: shop }, annotations: { note: kept } }
patches:
  status:
    status:
      conditions:
        [{ type: Checked, status: "True", reason: Done, message: done, lastTransitionTime: "2020-01-01T00:00:00Z" }]
---
apiVersion: v1
kind: Node
metadata: { name: node-1, labels: { team: shop }, annotations: { note: kept } }
spec: { podCIDR: 10.1.0.0/24, providerID: "cloud://1", taints: [{ key: gpu, value: big, effect: NoSchedule }] }
patches:
  status:
    status:
      capacity: { cpu: "4", pods: "10" }
      allocatable: { cpu: "4", memory: 8Gi }
      addresses: [{ type: InternalIP, address: 192.0.2.1 }]
      conditions:
        [{ type: Ready, status: "True", reason: Done, message: done, lastTransitionTime: "2020-01-01T00:00:00Z" }]
---
apiVersion: v1
kind: ConfigMap
metadata: { name: frozen, labels: { team: shop }, annotations: { note: kept } }
immutable: true
data: { a: b }
---
apiVersion: v1
kind: Secret
metadata: { name: frozen, labels: { team: shop }, annotations: { note: kept } }
immutable: true
data: { a: AAEC }
---
apiVersion: v1
kind: Event
metadata: { name: pulled, labels: { team: shop }, annotations: { note: kept } }
involvedObject: { kind: Pod, namespace: default, name: web }
reason: Pulled
type: Normal
count: 2
---
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata: { name: growing, labels: { team: shop }, annotations: { note: kept } }
provisioner: disk.example.com
allowVolumeExpansion: true
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: { name: bound-growing, labels: { team: shop }, annotations: { note: kept } }
spec:
  {
    accessModes: [ReadWriteOnce],
    storageClassName: growing,
    volumeName: disk,
    resources: { requests: { storage: 1Gi } },
  }
patches:
  status:
    status:
      phase: Bound
      accessModes: [ReadWriteOnce]
      capacity: { storage: 1Gi }
      allocatedResources: { storage: 1Gi }
      allocatedResourceStatuses: { storage: NodeResizePending }
      conditions:
        [{ type: Resizing, status: "True", reason: Done, message: done, lastTransitionTime: "2020-01-01T00:00:00Z" }]
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: { name: bound-fast, labels: { team: shop }, annotations: { note: kept } }
spec:
  { accessModes: [ReadWriteOnce], storageClassName: fast, volumeName: disk, resources: { requests: { storage: 1Gi } } }
patches:
  status:
    status:
      phase: Bound
      accessModes: [ReadWriteOnce]
      capacity: { storage: 1Gi }
---
apiVersion: v1
kind: Pod
metadata: { name: running, labels: { team: shop }, annotations: { note: kept } }
spec:
  nodeName: node-9
  restartPolicy: Never
  activeDeadlineSeconds: 600
  initContainers: [{ name: setup, image: "setup:1" }]
  containers:
    [{ name: web, image: "web:1", resources: { requests: { cpu: 100m, memory: 1Gi }, limits: { memory: 2Gi } } }]
patches:
  ephemeralcontainers: { spec: { ephemeralContainers: [{ name: debug, image: "debug:1" }] } }
  status:
    status:
      phase: Running
      podIP: 10.1.0.5
      hostIP: 192.0.2.1
      hostIPs: [{ ip: 192.0.2.1 }]
      conditions:
        [{ type: Ready, status: "True", reason: Done, message: done, lastTransitionTime: "2020-01-01T00:00:00Z" }]
      initContainerStatuses: [{ name: setup, state: { terminated: { exitCode: 0 } } }]
      containerStatuses:
        [{ name: web, ready: true, resources: {}, state: { running: { startedAt: "2020-01-01T00:00:00Z" } } }]
---
apiVersion: v1
kind: Pod
metadata: { name: gated, labels: { team: shop }, annotations: { note: kept } }
spec:
  schedulingGates: [{ name: example.com/quota }]
  nodeSelector: { disk: ssd }
  affinity:
    nodeAffinity:
      requiredDuringSchedulingIgnoredDuringExecution:
        { nodeSelectorTerms: [{ matchExpressions: [{ key: zone, operator: In, values: [a] }] }] }
    podAffinity:
      requiredDuringSchedulingIgnoredDuringExecution: [{ topologyKey: zone, labelSelector: {}, matchLabelKeys: [team] }]
  containers: [{ name: web, image: "web:1" }]
---
apiVersion: v1
kind: PodTemplate
metadata: { name: web, labels: { team: shop }, annotations: { note: kept } }
template: { metadata: { labels: { app: web } }, spec: { containers: [{ name: web, image: "web:1" }] } }
---
apiVersion: v1
kind: ReplicationController
metadata: { name: ready, labels: { team: shop }, annotations: { note: kept } }
spec:
  template: { metadata: { labels: { app: web } }, spec: { containers: [{ name: web, image: "web:1" }] } }
patches:
  status:
    status:
      replicas: 3
      readyReplicas: 2
      availableReplicas: 2
      conditions:
        [{ type: Available, status: "True", reason: Done, message: done, lastTransitionTime: "2020-01-01T00:00:00Z" }]
---
apiVersion: apps/v1
kind: ReplicaSet
metadata: { name: ready, labels: { team: shop }, annotations: { note: kept } }
spec:
  selector: { matchLabels: { app: web } }
  template: { metadata: { labels: { app: web } }, spec: { containers: [{ name: web, image: "web:1" }] } }
patches:
  status:
    status:
      replicas: 3
      readyReplicas: 2
      availableReplicas: 2
      conditions:
        [{ type: Available, status: "True", reason: Done, message: done, lastTransitionTime: "2020-01-01T00:00:00Z" }]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: ready, labels: { team: shop }, annotations: { note: kept } }
spec:
  selector: { matchLabels: { app: web } }
  template: { metadata: { labels: { app: web } }, spec: { containers: [{ name: web, image: "web:1" }] } }
patches:
  status:
    status:
      replicas: 3
      readyReplicas: 2
      availableReplicas: 2
      conditions:
        [{ type: Available, status: "True", reason: Done, message: done, lastTransitionTime: "2020-01-01T00:00:00Z" }]
      collisionCount: 9
---
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: ready, labels: { team: shop }, annotations: { note: kept } }
spec:
  selector: { matchLabels: { app: web } }
  template: { metadata: { labels: { app: web } }, spec: { containers: [{ name: web, image: "web:1" }] } }
patches:
  status:
    status:
      replicas: 3
      readyReplicas: 2
      availableReplicas: 2
      conditions:
        [{ type: Available, status: "True", reason: Done, message: done, lastTransitionTime: "2020-01-01T00:00:00Z" }]
      collisionCount: 9
---
apiVersion: apps/v1
kind: DaemonSet
metadata: { name: ready, labels: { team: shop }, annotations: { note: kept } }
spec:
  selector: { matchLabels: { app: web } }
  template: { metadata: { labels: { app: web } }, spec: { containers: [{ name: web, image: "web:1" }] } }
patches:
  status:
    status:
      numberReady: 2
      collisionCount: 9
---
apiVersion: apps/v1
kind: ControllerRevision
metadata: { name: web-1, labels: { team: shop }, annotations: { note: kept } }
revision: 1
data: { a: b }
---
apiVersion: v1
kind: ResourceQuota
metadata: { name: counted, labels: { team: shop }, annotations: { note: kept } }
spec: { hard: { pods: "10" } }
patches:
  status:
    status:
      hard: { pods: "10" }
      used: { pods: "2" }
---
apiVersion: v1
kind: Service
metadata: { name: balanced, labels: { team: shop }, annotations: { note: kept } }
spec:
  type: LoadBalancer
  externalTrafficPolicy: Local
  healthCheckNodePort: 30082
  ports: [{ name: http, port: 80, nodePort: 30081 }]
patches:
  status:
    status:
      loadBalancer: { ingress: [{ ip: 192.0.2.7, hostname: lb.example.com, ports: [{ port: 80, protocol: TCP }] }] }
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: { name: balanced, labels: { team: shop }, annotations: { note: kept } }
spec: { defaultBackend: { service: { name: web, port: { number: 80 } } } }
patches:
  status:
    status:
      loadBalancer: { ingress: [{ ip: 192.0.2.7, hostname: lb.example.com, ports: [{ port: 80, protocol: TCP }] }] }
---
apiVersion: networking.k8s.io/v1
kind: IPAddress
metadata: { name: 192.0.2.9, labels: { team: shop }, annotations: { note: kept } }
spec: { parentRef: { group: example.com, resource: gateways, namespace: default, name: web } }
---
apiVersion: networking.k8s.io/v1
kind: ServiceCIDR
metadata: { name: further, labels: { team: shop }, annotations: { note: kept } }
spec: { cidrs: [10.96.8.0/24] }
patches:
  status:
    status:
      conditions:
        [{ type: Ready, status: "True", reason: Done, message: done, lastTransitionTime: "2020-01-01T00:00:00Z" }]
---
apiVersion: autoscaling/v1
kind: HorizontalPodAutoscaler
metadata: { name: plain, labels: { team: shop }, annotations: { note: kept } }
spec:
  {
    scaleTargetRef: { apiVersion: apps/v1, kind: Deployment, name: web },
    maxReplicas: 5,
    targetCPUUtilizationPercentage: 50,
  }
patches:
  status:
    status:
      currentReplicas: 2
      desiredReplicas: 3
---
apiVersion: batch/v1
kind: Job
metadata: { name: suspended, labels: { team: shop }, annotations: { note: kept } }
spec:
  suspend: true
  template:
    {
      spec:
        { restartPolicy: Never, containers: [{ name: work, image: "work:1", resources: { requests: { cpu: "2" } } }] },
    }
---
apiVersion: batch/v1
kind: Job
metadata: { name: running, labels: { team: shop }, annotations: { note: kept } }
spec:
  template:
    {
      spec:
        { restartPolicy: Never, containers: [{ name: work, image: "work:1", resources: { requests: { cpu: "2" } } }] },
    }
patches:
  status:
    status:
      startTime: "2020-01-01T00:00:00Z"
      active: 2
      ready: 1
      failed: 9
      uncountedTerminatedPods: { succeeded: [a], failed: [other] }
---
apiVersion: batch/v1
kind: Job
metadata: { name: complete, labels: { team: shop }, annotations: { note: kept } }
spec:
  template:
    {
      spec:
        { restartPolicy: Never, containers: [{ name: work, image: "work:1", resources: { requests: { cpu: "2" } } }] },
    }
patches:
  status:
    status:
      startTime: "2020-01-01T00:00:00Z"
      completionTime: "2020-01-01T00:00:00Z"
      succeeded: 1
      conditions:
        - {
            type: SuccessCriteriaMet,
            status: "True",
            reason: Done,
            message: done,
            lastTransitionTime: "2020-01-01T00:00:00Z",
          }
        - { type: Complete, status: "True", reason: Done, message: done, lastTransitionTime: "2020-01-01T00:00:00Z" }
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: { name: counted, labels: { team: shop }, annotations: { note: kept } }
spec: { maxUnavailable: 1, selector: {} }
patches:
  status:
    status:
      disruptionsAllowed: 1
      conditions:
        [
          {
            type: DisruptionAllowed,
            status: "True",
            reason: Done,
            message: done,
            lastTransitionTime: "2020-01-01T00:00:00Z",
          },
        ]
---
apiVersion: certificates.k8s.io/v1
kind: CertificateSigningRequest
metadata: { name: web, labels: { team: shop }, annotations: { note: kept } }
spec:
  signerName: example.com/signer
  usages: [client auth]
  request: LS0tLS1CRUdJTiBDRVJUSUZJQ0FURSBSRVFVRVNULS0tLS0KTUlHTk1FRUNBUUF3RGpFTU1Bb0dBMVVFQXd3RGQyVmlNQ293QlFZREsyVndBeUVBSmNnVFRNZUtGK3Zwd25qSwp3WWtvTGIwbk5CZEhhbkxkZ0xUVFBGQWZaWFNnQURBRkJnTXJaWEFEUVFDVWQ3UzVCd3hxYUx6czFIclJyZ1FtCjhoK2JjcGNhUDV0Yk9FYm0wWERIcmFFc3pNcmo3djhLNFluSFg3LzhKaTNpc01DbThqV0FSbDMxM2FrV1cxMEwKLS0tLS1FTkQgQ0VSVElGSUNBVEUgUkVRVUVTVC0tLS0tCg==
patches:
  approval:
    status:
      conditions:
        [
          {
            type: Approved,
            status: "True",
            reason: Done,
            message: done,
            lastTransitionTime: "2020-01-01T00:00:00Z",
            lastUpdateTime: "2020-01-01T00:00:00Z",
          },
        ]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: { name: reader, labels: { team: shop }, annotations: { note: kept } }
roleRef: { kind: Role, name: reader }
subjects: [{ kind: User, name: ada }]
---
apiVersion: storage.k8s.io/v1
kind: CSINode
metadata: { name: node-1, labels: { team: shop }, annotations: { note: kept } }
spec: { drivers: [{ name: disk.example.com, nodeID: one, topologyKeys: [zone], allocatable: { count: 8 } }] }
---
apiVersion: storage.k8s.io/v1
kind: CSIStorageCapacity
metadata: { name: zone-a, labels: { team: shop }, annotations: { note: kept } }
storageClassName: fast
capacity: 10Gi
nodeTopology: { matchLabels: { zone: a } }
---
apiVersion: storage.k8s.io/v1
kind: VolumeAttachment
metadata: { name: disk, labels: { team: shop }, annotations: { note: kept } }
spec: { attacher: disk.example.com, nodeName: node-1, source: { persistentVolumeName: disk } }
patches:
  status:
    status:
      attached: true
      attachmentMetadata: { device: sda }
      detachError: { message: busy, time: "2020-01-01T00:00:00Z" }
---
apiVersion: storage.k8s.io/v1
kind: VolumeAttributesClass
metadata: { name: gold, labels: { team: shop }, annotations: { note: kept } }
driverName: disk.example.com
parameters: { iops: high }
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata: { name: gadgets, labels: { team: shop }, annotations: { note: kept } }
spec:
  matchConstraints:
    { resourceRules: [{ operations: [CREATE], apiGroups: [example.com], apiVersions: [v1], resources: [gadgets] }] }
  validations: [{ expression: "true" }]
patches:
  status:
    status:
      conditions:
        [{ type: Ready, status: "True", reason: Done, message: done, lastTransitionTime: "2020-01-01T00:00:00Z" }]
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata: { name: gadgets, labels: { team: shop }, annotations: { note: kept } }
spec: { policyName: gadgets, validationActions: [Deny] }
---
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingAdmissionPolicy
metadata: { name: gadgets, labels: { team: shop }, annotations: { note: kept } }
spec:
  matchConstraints:
    { resourceRules: [{ operations: [CREATE], apiGroups: [example.com], apiVersions: [v1], resources: [gadgets] }] }
  reinvocationPolicy: Never
  mutations: [{ patchType: ApplyConfiguration, applyConfiguration: { expression: "Object{}" } }]
---
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingAdmissionPolicyBinding
metadata: { name: gadgets, labels: { team: shop }, annotations: { note: kept } }
spec: { policyName: gadgets }
---
apiVersion: resource.k8s.io/v1
kind: DeviceClass
metadata: { name: gpu, labels: { team: shop }, annotations: { note: kept } }
spec: { config: [{ opaque: { driver: gpu.example.com, parameters: { shared: true } } }] }
---
apiVersion: resource.k8s.io/v1
kind: ResourceClaim
metadata: { name: gpu, labels: { team: shop }, annotations: { note: kept } }
spec: { devices: { requests: [{ name: gpu, exactly: { deviceClassName: gpu } }] } }
patches:
  status:
    status:
      allocation: { devices: { results: [{ request: gpu, driver: gpu.example.com, pool: main, device: first }] } }
      reservedFor: [{ resource: pods, name: web, uid: web }]
---
apiVersion: resource.k8s.io/v1
kind: ResourceClaimTemplate
metadata: { name: gpu, labels: { team: shop }, annotations: { note: kept } }
spec: { spec: { devices: { requests: [{ name: gpu, exactly: { deviceClassName: gpu } }] } } }
---
apiVersion: resource.k8s.io/v1
kind: ResourceSlice
metadata: { name: gpus, labels: { team: shop }, annotations: { note: kept } }
spec:
  {
    driver: gpu.example.com,
    nodeName: node-1,
    pool: { name: main, generation: 1, resourceSliceCount: 1 },
    devices: [{ name: first }],
  }
