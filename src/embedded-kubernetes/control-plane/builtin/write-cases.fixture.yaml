# Writes whose outcome was recorded from a real kube-apiserver (recorded-writes.fixture.json; scripts/generate/kubernetes/record-writes.ts).
# Each case creates `create` and then applies each of `patches` as a merge patch to the result.
- name: a namespace
  create: { apiVersion: v1, kind: Namespace, metadata: { name: case } }
- name: a config map, made immutable, then changed
  create: { apiVersion: v1, kind: ConfigMap, metadata: { name: case }, data: { a: b } }
  patches:
    - { immutable: true }
    - { data: { a: c } }
    - { immutable: false }
- name: a config map with bad keys
  create:
    {
      apiVersion: v1,
      kind: ConfigMap,
      metadata: { name: case },
      data: { "a b": x, "..": y, both: z },
      binaryData: { both: AA== },
    }
- name: a secret from texts
  create: { apiVersion: v1, kind: Secret, metadata: { name: case }, stringData: { a: hello }, data: { b: AAE= } }
  patches:
    - { type: example.com/other }
    - { stringData: { c: d } }
- name: a TLS secret without its keys
  create: { apiVersion: v1, kind: Secret, metadata: { name: case }, type: kubernetes.io/tls }
- name: a docker secret that is not JSON
  create: { apiVersion: v1, kind: Secret, metadata: { name: case }, type: kubernetes.io/basic-auth }
- name: a minimal pod
  create: { apiVersion: v1, kind: Pod, metadata: { name: case }, spec: { containers: [{ name: c, image: nginx }] } }
  patches:
    - { spec: { containers: [{ name: c, image: "nginx:2" }] } }
    - { spec: { nodeSelector: { a: b } } }
    - { spec: { containers: [{ name: c, image: "nginx:2" }, { name: d, image: x }] } }
    - { spec: { activeDeadlineSeconds: 30 } }
    - { spec: { activeDeadlineSeconds: 60 } }
    - { spec: { tolerations: [] } }
    - { metadata: { labels: { a: b } } }
- name: a pod with probes, ports, volumes and quantities
  create:
    apiVersion: v1
    kind: Pod
    metadata: { name: case }
    spec:
      priorityClassName: system-node-critical
      hostNetwork: true
      volumes:
        - { name: e }
        - { name: s, secret: { secretName: x } }
        - { name: m, configMap: { name: x } }
        - { name: h, hostPath: { path: /x } }
        - {
            name: p,
            projected:
              { sources: [{ downwardAPI: { items: [{ path: l, fieldRef: { fieldPath: metadata.labels } }] } }] },
          }
        - {
            name: d,
            downwardAPI:
              {
                items:
                  [
                    { path: l, fieldRef: { fieldPath: metadata.labels } },
                    { path: c, resourceFieldRef: { containerName: c, resource: limits.cpu } },
                  ],
              },
          }
        - { name: t, emptyDir: { sizeLimit: 1024Mi, medium: Memory } }
      initContainers:
        [{ name: i, image: "busybox:1.2", restartPolicy: Always, startupProbe: { exec: { command: [a] } } }]
      containers:
        - name: c
          image: registry:5000/nginx@sha256:aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa
          ports: [{ containerPort: 80 }, { containerPort: 53, protocol: UDP, name: dns }]
          env:
            [
              { name: A, value: "1" },
              { name: B, valueFrom: { fieldRef: { fieldPath: metadata.name } } },
              { name: C, valueFrom: { resourceFieldRef: { resource: limits.cpu } } },
            ]
          livenessProbe: { httpGet: { port: 80 } }
          readinessProbe: { tcpSocket: { port: dns }, periodSeconds: 3 }
          startupProbe: { grpc: { port: 80 } }
          lifecycle: { preStop: { httpGet: { port: 80, path: /bye } } }
          resources: { limits: { cpu: 0.5, memory: 1024Mi, example.com/gpu: 1 }, requests: { cpu: 100m } }
          volumeMounts: [{ name: e, mountPath: /e }]
- name: a guaranteed pod
  create:
    {
      apiVersion: v1,
      kind: Pod,
      metadata: { name: case },
      spec:
        {
          restartPolicy: Never,
          containers: [{ name: c, image: "a:1", resources: { limits: { cpu: 1000m, memory: 1Gi } } }],
        },
    }
- name: a pod with many mistakes
  create:
    apiVersion: v1
    kind: Pod
    metadata: { name: case }
    spec:
      restartPolicy: Sometimes
      dnsPolicy: Nowhere
      volumes: [{ name: A_B, emptyDir: {} }, { name: v, emptyDir: {}, hostPath: { path: /x } }]
      containers:
        - { name: C, image: a }
        - {
            name: c,
            image: a,
            imagePullPolicy: Often,
            ports: [{ containerPort: 0 }, { containerPort: 70000, protocol: ICMP }],
          }
        - { name: c, image: a, volumeMounts: [{ name: nope, mountPath: /a }], livenessProbe: { periodSeconds: -1 } }
        - { name: d, image: a, resources: { limits: { cpu: "1" }, requests: { cpu: "2" } } }
- name: a pod without containers
  create: { apiVersion: v1, kind: Pod, metadata: { name: case }, spec: {} }
- name: a container without image and name
  create: { apiVersion: v1, kind: Pod, metadata: { name: case }, spec: { containers: [{}] } }
- name: a minimal deployment, changed
  create:
    apiVersion: apps/v1
    kind: Deployment
    metadata: { name: case }
    spec:
      {
        selector: { matchLabels: { a: b } },
        template: { metadata: { labels: { a: b } }, spec: { containers: [{ name: c, image: i }] } },
      }
  patches:
    - { spec: { replicas: 0 } }
    - { spec: { selector: { matchLabels: { c: d } } } }
    - { spec: { strategy: { type: Recreate } } }
    - { spec: { strategy: { type: Recreate, rollingUpdate: null } } }
    - { spec: { replicas: -1, minReadySeconds: 600 } }
    - { spec: { strategy: { type: RollingUpdate, rollingUpdate: { maxSurge: 0, maxUnavailable: 0 } } } }
    - { spec: { strategy: { type: RollingUpdate, rollingUpdate: { maxSurge: 1, maxUnavailable: "101%" } } } }
- name: a deployment whose selector misses its template
  create:
    apiVersion: apps/v1
    kind: Deployment
    metadata: { name: case }
    spec:
      {
        selector: { matchLabels: { a: b } },
        template:
          { metadata: { labels: { a: c } }, spec: { restartPolicy: Never, containers: [{ name: c, image: i }] } },
      }
- name: a deployment without a selector
  create:
    {
      apiVersion: apps/v1,
      kind: Deployment,
      metadata: { name: case },
      spec: { template: { metadata: { labels: { a: c } }, spec: { containers: [{ name: c, image: i }] } } },
    }
- name: a deployment with an empty selector
  create:
    {
      apiVersion: apps/v1,
      kind: Deployment,
      metadata: { name: case },
      spec:
        { selector: {}, template: { metadata: { labels: { a: c } }, spec: { containers: [{ name: c, image: i }] } } },
    }
- name: a replica set
  create:
    {
      apiVersion: apps/v1,
      kind: ReplicaSet,
      metadata: { name: case },
      spec:
        {
          selector: { matchLabels: { a: b } },
          template: { metadata: { labels: { a: b } }, spec: { containers: [{ name: c, image: i }] } },
        },
    }
  patches:
    - { spec: { selector: { matchExpressions: [{ key: a, operator: In, values: [] }] } } }
- name: a replication controller
  create:
    {
      apiVersion: v1,
      kind: ReplicationController,
      metadata: { name: case },
      spec: { template: { metadata: { labels: { a: b } }, spec: { containers: [{ name: c, image: i }] } } },
    }
- name: a stateful set with a claim
  create:
    apiVersion: apps/v1
    kind: StatefulSet
    metadata: { name: case }
    spec:
      serviceName: s
      selector: { matchLabels: { a: b } }
      template:
        {
          metadata: { labels: { a: b } },
          spec: { containers: [{ name: c, image: i, volumeMounts: [{ name: data, mountPath: /d }] }] },
        }
      volumeClaimTemplates:
        [
          {
            metadata: { name: data },
            spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 1024Mi } } },
          },
        ]
  patches:
    - { spec: { replicas: 3 } }
    - { spec: { serviceName: other } }
    - { spec: { podManagementPolicy: Sideways } }
- name: a daemon set
  create:
    {
      apiVersion: apps/v1,
      kind: DaemonSet,
      metadata: { name: case },
      spec:
        {
          selector: { matchLabels: { a: b } },
          template: { metadata: { labels: { a: b } }, spec: { containers: [{ name: c, image: i }] } },
        },
    }
  patches:
    - { spec: { updateStrategy: { rollingUpdate: { maxUnavailable: 0 } } } }
    - { spec: { updateStrategy: { type: OnDelete, rollingUpdate: null } } }
- name: a job
  create:
    {
      apiVersion: batch/v1,
      kind: Job,
      metadata: { name: case },
      spec: { template: { spec: { restartPolicy: Never, containers: [{ name: c, image: i }] } } },
    }
  patches:
    - { spec: { parallelism: 0 } }
    - { spec: { completions: 3 } }
    - { spec: { template: { spec: { restartPolicy: OnFailure } } } }
    - { spec: { backoffLimit: -1 } }
- name: a job with labels on its pods
  create:
    {
      apiVersion: batch/v1,
      kind: Job,
      metadata: { name: case },
      spec:
        {
          completionMode: Indexed,
          completions: 2,
          template:
            { metadata: { labels: { a: b } }, spec: { restartPolicy: Never, containers: [{ name: c, image: i }] } },
        },
    }
- name: a job whose pods always restart
  create:
    {
      apiVersion: batch/v1,
      kind: Job,
      metadata: { name: case },
      spec: { template: { spec: { containers: [{ name: c, image: i }] } } },
    }
- name: a cron job
  create:
    {
      apiVersion: batch/v1,
      kind: CronJob,
      metadata: { name: case },
      spec:
        {
          schedule: "*/5 * * * *",
          jobTemplate: { spec: { template: { spec: { restartPolicy: Never, containers: [{ name: c, image: i }] } } } },
        },
    }
  patches:
    - { spec: { concurrencyPolicy: Maybe } }
    - { spec: { timeZone: Europe/Berlin } }
- name: a service
  create:
    {
      apiVersion: v1,
      kind: Service,
      metadata: { name: case },
      spec: { selector: { a: b }, ports: [{ port: 80 }, { port: 53, protocol: UDP, name: dns, targetPort: dns }] },
    }
- name: a service with one port
  create:
    { apiVersion: v1, kind: Service, metadata: { name: case }, spec: { selector: { a: b }, ports: [{ port: 80 }] } }
  patches:
    - { spec: { clusterIP: 10.96.200.1, clusterIPs: [10.96.200.1] } }
    - { spec: { ports: [{ port: 81, targetPort: 8080 }] } }
    - { spec: { type: NodePort, ports: [{ port: 81, targetPort: 8080, nodePort: 30123 }] } }
    - { spec: { type: ClusterIP } }
- name: a load balancer
  create:
    {
      apiVersion: v1,
      kind: Service,
      metadata: { name: case },
      spec: { type: LoadBalancer, ports: [{ port: 80, nodePort: 30124 }], sessionAffinity: ClientIP },
    }
- name: a headless service
  create:
    {
      apiVersion: v1,
      kind: Service,
      metadata: { name: case },
      spec: { clusterIP: None, selector: { a: b }, ports: [{ port: 80 }] },
    }
- name: an external name
  create:
    { apiVersion: v1, kind: Service, metadata: { name: case }, spec: { type: ExternalName, externalName: example.com } }
- name: a service with mistakes
  create:
    {
      apiVersion: v1,
      kind: Service,
      metadata: { name: case },
      spec:
        { type: Best, ports: [{ port: 0, name: a }, { port: 5, name: a, protocol: ICMP }], sessionAffinity: Always },
    }
- name: a service without ports
  create: { apiVersion: v1, kind: Service, metadata: { name: case }, spec: {} }
- name: a disruption budget
  create:
    {
      apiVersion: policy/v1,
      kind: PodDisruptionBudget,
      metadata: { name: case },
      spec: { minAvailable: 50%, selector: { matchLabels: { a: b } } },
    }
  patches:
    - { spec: { maxUnavailable: 1 } }
    - { spec: { minAvailable: "150%" } }
    - { spec: { minAvailable: -1 } }
- name: a claim
  create:
    {
      apiVersion: v1,
      kind: PersistentVolumeClaim,
      metadata: { name: case },
      spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 1024Mi } } },
    }
  patches:
    - { spec: { accessModes: [ReadWriteMany] } }
- name: a claim with mistakes
  create:
    {
      apiVersion: v1,
      kind: PersistentVolumeClaim,
      metadata: { name: case },
      spec: { accessModes: [Sometimes], resources: {}, volumeMode: Tape },
    }
- name: a volume
  create:
    {
      apiVersion: v1,
      kind: PersistentVolume,
      metadata: { name: case },
      spec: { capacity: { storage: 1Gi }, accessModes: [ReadWriteOnce], hostPath: { path: /x } },
    }
- name: a node
  create:
    {
      apiVersion: v1,
      kind: Node,
      metadata: { name: case },
      spec: { taints: [{ key: a, effect: NoSchedule }] },
      status: { capacity: { cpu: 4000m, memory: 8Gi } },
    }
  patches:
    - { spec: { providerID: x } }
    - { spec: { providerID: y } }
    - { spec: { unschedulable: true } }
    - { spec: { taints: [{ key: a, effect: Sometimes }] } }
- name: a lease
  create:
    {
      apiVersion: coordination.k8s.io/v1,
      kind: Lease,
      metadata: { name: case },
      spec: { holderIdentity: x, leaseDurationSeconds: 15 },
    }
  patches:
    - { spec: { leaseDurationSeconds: 0 } }
- name: an event
  create:
    {
      apiVersion: v1,
      kind: Event,
      metadata: { name: case, namespace: default },
      involvedObject: { kind: Pod, name: p, namespace: default },
      reason: Tested,
      message: hello,
      type: Normal,
    }
- name: a service account
  create: { apiVersion: v1, kind: ServiceAccount, metadata: { name: case } }
- name: a role
  create:
    {
      apiVersion: rbac.authorization.k8s.io/v1,
      kind: Role,
      metadata: { name: case },
      rules: [{ apiGroups: [""], resources: [pods], verbs: [get] }],
    }
  patches:
    - { rules: [{ resources: [pods], verbs: [get] }] }
    - { rules: [{ apiGroups: [""], resources: [pods], verbs: [] }] }
    - { rules: [{ nonResourceURLs: [/x], verbs: [get] }] }
- name: a cluster role without rules
  create: { apiVersion: rbac.authorization.k8s.io/v1, kind: ClusterRole, metadata: { name: case } }
- name: a role binding
  create:
    {
      apiVersion: rbac.authorization.k8s.io/v1,
      kind: RoleBinding,
      metadata: { name: case },
      roleRef: { kind: Role, name: x },
      subjects: [{ kind: User, name: u }, { kind: ServiceAccount, name: s }, { kind: Group, name: g }],
    }
  patches:
    - { roleRef: { name: y } }
    - { subjects: [{ kind: Robot, name: r }] }
- name: a cluster role binding with mistakes
  create:
    {
      apiVersion: rbac.authorization.k8s.io/v1,
      kind: ClusterRoleBinding,
      metadata: { name: case },
      roleRef: { kind: Role, name: x },
      subjects: [{ kind: ServiceAccount, name: s }],
    }
- name: an ingress
  create:
    {
      apiVersion: networking.k8s.io/v1,
      kind: Ingress,
      metadata: { name: case },
      spec:
        {
          rules:
            [
              {
                host: x.example.com,
                http:
                  { paths: [{ path: /, pathType: Prefix, backend: { service: { name: s, port: { number: 80 } } } }] },
              },
            ],
        },
    }
  patches:
    - { spec: { rules: [] } }
- name: a network policy
  create:
    {
      apiVersion: networking.k8s.io/v1,
      kind: NetworkPolicy,
      metadata: { name: case },
      spec: { podSelector: {}, ingress: [{ ports: [{ port: 80 }] }], egress: [{}] },
    }
- name: an endpoint slice
  create:
    {
      apiVersion: discovery.k8s.io/v1,
      kind: EndpointSlice,
      metadata: { name: case },
      addressType: IPv4,
      endpoints: [{ addresses: [10.1.2.3] }],
      ports: [{ port: 80 }],
    }
  patches:
    - { addressType: IPv6 }
- name: an autoscaler
  create:
    {
      apiVersion: autoscaling/v2,
      kind: HorizontalPodAutoscaler,
      metadata: { name: case },
      spec: { scaleTargetRef: { kind: Deployment, name: d, apiVersion: apps/v1 }, maxReplicas: 3 },
    }
  patches:
    - { spec: { minReplicas: 5 } }
    - { spec: { maxReplicas: 0 } }
- name: a storage class
  create: { apiVersion: storage.k8s.io/v1, kind: StorageClass, metadata: { name: case }, provisioner: example.com/x }
  patches:
    - { provisioner: example.com/y }
- name: a CSI driver
  create: { apiVersion: storage.k8s.io/v1, kind: CSIDriver, metadata: { name: case.example.com }, spec: {} }
- name: a priority class
  create: { apiVersion: scheduling.k8s.io/v1, kind: PriorityClass, metadata: { name: case }, value: 5 }
  patches:
    - { value: 6 }
- name: a webhook configuration
  create:
    apiVersion: admissionregistration.k8s.io/v1
    kind: MutatingWebhookConfiguration
    metadata: { name: case }
    webhooks:
      - name: a.example.com
        admissionReviewVersions: [v1]
        sideEffects: None
        clientConfig: { service: { namespace: default, name: s } }
        rules: [{ apiGroups: [example.com], apiVersions: [v1], resources: [x], operations: [CREATE] }]
- name: a quota and its quantities
  create:
    {
      apiVersion: v1,
      kind: ResourceQuota,
      metadata: { name: case },
      spec: { hard: { cpu: 1000m, memory: 1024Mi, pods: "10" } },
    }
- name: a limit range
  create:
    {
      apiVersion: v1,
      kind: LimitRange,
      metadata: { name: case },
      spec: { limits: [{ type: Container, max: { cpu: "2" }, min: { memory: 1Mi } }] },
    }
- name: a pod template
  create:
    {
      apiVersion: v1,
      kind: PodTemplate,
      metadata: { name: case },
      template: { spec: { containers: [{ name: c, image: i }] } },
    }
- name: a controller revision
  create:
    { apiVersion: apps/v1, kind: ControllerRevision, metadata: { name: case }, revision: 1, data: { a: { b: 1 } } }
  patches:
    - { data: { a: { b: 2 } } }
- name: a flow schema
  create:
    {
      apiVersion: flowcontrol.apiserver.k8s.io/v1,
      kind: FlowSchema,
      metadata: { name: case },
      spec:
        {
          priorityLevelConfiguration: { name: x },
          rules:
            [
              {
                subjects: [{ kind: User, user: { name: u } }],
                resourceRules: [{ verbs: [get], apiGroups: [""], resources: [pods], namespaces: ["*"] }],
              },
            ],
        },
    }
- name: a priority level
  create:
    {
      apiVersion: flowcontrol.apiserver.k8s.io/v1,
      kind: PriorityLevelConfiguration,
      metadata: { name: case },
      spec: { type: Limited, limited: { limitResponse: { type: Queue } } },
    }
- name: a runtime class
  create: { apiVersion: node.k8s.io/v1, kind: RuntimeClass, metadata: { name: case }, handler: x }
  patches:
    - { handler: y }
- name: an API service
  create:
    {
      apiVersion: apiregistration.k8s.io/v1,
      kind: APIService,
      metadata: { name: v1.case.example.com },
      spec:
        {
          group: case.example.com,
          version: v1,
          groupPriorityMinimum: 100,
          versionPriority: 10,
          insecureSkipTLSVerify: true,
          service: { namespace: default, name: s },
        },
    }
- name: a CSI node
  create:
    {
      apiVersion: storage.k8s.io/v1,
      kind: CSINode,
      metadata: { name: case },
      spec: { drivers: [{ name: d.example.com, nodeID: n }] },
    }
- name: a volume attachment
  create:
    {
      apiVersion: storage.k8s.io/v1,
      kind: VolumeAttachment,
      metadata: { name: case },
      spec: { attacher: a.example.com, nodeName: n, source: { persistentVolumeName: v } },
    }
- name: an admission policy
  create:
    {
      apiVersion: admissionregistration.k8s.io/v1,
      kind: ValidatingAdmissionPolicy,
      metadata: { name: case },
      spec:
        {
          matchConstraints:
            {
              resourceRules: [{ apiGroups: [apps], apiVersions: [v1], operations: [CREATE], resources: [deployments] }],
            },
          validations: [{ expression: "true" }],
        },
    }
- name: an admission policy binding
  create:
    {
      apiVersion: admissionregistration.k8s.io/v1,
      kind: ValidatingAdmissionPolicyBinding,
      metadata: { name: case },
      spec:
        { policyName: p, validationActions: [Deny], matchResources: { namespaceSelector: { matchLabels: { a: b } } } },
    }
- name: an ingress class
  create:
    {
      apiVersion: networking.k8s.io/v1,
      kind: IngressClass,
      metadata: { name: case },
      spec: { controller: example.com/x, parameters: { kind: K, name: n } },
    }
  patches:
    - { spec: { controller: example.com/y } }
- name: endpoints
  create:
    {
      apiVersion: v1,
      kind: Endpoints,
      metadata: { name: case },
      subsets: [{ addresses: [{ ip: 10.1.2.3 }], ports: [{ port: 80 }] }],
    }
- name: a storage capacity
  create:
    {
      apiVersion: storage.k8s.io/v1,
      kind: CSIStorageCapacity,
      metadata: { name: case },
      storageClassName: x,
      capacity: 1024Mi,
    }
- name: a device class
  create: { apiVersion: resource.k8s.io/v1, kind: DeviceClass, metadata: { name: case }, spec: {} }
- name: a resource claim
  create:
    {
      apiVersion: resource.k8s.io/v1,
      kind: ResourceClaim,
      metadata: { name: case },
      spec: { devices: { requests: [{ name: r, exactly: { deviceClassName: c } }] } },
    }
- name: a volume attributes class
  create:
    {
      apiVersion: storage.k8s.io/v1,
      kind: VolumeAttributesClass,
      metadata: { name: case },
      driverName: d.example.com,
      parameters: { a: b },
    }
  patches:
    - { driverName: e.example.com }
- name: a cluster role with aggregation
  create:
    {
      apiVersion: rbac.authorization.k8s.io/v1,
      kind: ClusterRole,
      metadata: { name: case },
      aggregationRule: { clusterRoleSelectors: [{ matchLabels: { a: b } }] },
      rules: [],
    }
  patches:
    - { aggregationRule: { clusterRoleSelectors: [] } }
- name: a node without anything
  create: { apiVersion: v1, kind: Node, metadata: { name: case } }
- name: a pod on a node with an init container and a duplicate name
  create:
    {
      apiVersion: v1,
      kind: Pod,
      metadata: { name: case },
      spec:
        {
          nodeName: n,
          initContainers: [{ name: c, image: i, livenessProbe: { exec: { command: [a] } } }],
          containers: [{ name: c, image: i }],
        },
    }
- name: a pod with bad tolerations
  create:
    {
      apiVersion: v1,
      kind: Pod,
      metadata: { name: case },
      spec:
        {
          tolerations:
            [
              { operator: Equal },
              { key: a, operator: Sometimes },
              { key: b, operator: Exists, value: x },
              { key: c, effect: Never },
            ],
          containers: [{ name: c, image: i }],
        },
    }
- name: a pod with bad quantities and environment
  create:
    {
      apiVersion: v1,
      kind: Pod,
      metadata: { name: case },
      spec:
        {
          containers:
            [
              {
                name: c,
                image: i,
                env:
                  [
                    { name: A, value: x, valueFrom: { fieldRef: { fieldPath: metadata.name } } },
                    { name: B, valueFrom: {} },
                  ],
              },
            ],
        },
    }
