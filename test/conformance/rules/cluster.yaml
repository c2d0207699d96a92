- object: { apiVersion: coordination.k8s.io/v1, kind: Lease, metadata: { name: l }, spec: {} }
  at: spec
  cases:
    time in seconds: { renewTime: "2020-01-01T00:00:00Z" }
    time in milliseconds: { acquireTime: "2020-01-01T00:00:00.123Z" }
    time in microseconds: { renewTime: "2020-01-01T00:00:00.123456Z" }
    time in nanoseconds: { renewTime: "2020-01-01T00:00:00.123456789Z" }

- object:
    { apiVersion: v1, kind: Event, metadata: { name: e }, involvedObject: { kind: Pod, name: p, namespace: default } }
  cases:
    time in seconds: { eventTime: "2020-01-01T00:00:00Z" }
    object of another namespace: { involvedObject.namespace: other }
    new style without a reporter:
      {
        eventTime: &micro "2020-01-01T00:00:00.000000Z",
        action: a,
        reason: r,
        reportingInstance: i,
        reportingComponent: "",
      }
    new style with a long message:
      {
        eventTime: *micro,
        action: a,
        reason: r,
        reportingInstance: i,
        reportingComponent: c,
        message: !repeat [1025, m],
      }
    new style about another namespace:
      {
        eventTime: *micro,
        action: a,
        reason: r,
        reportingInstance: i,
        reportingComponent: c,
        involvedObject.namespace: other,
      }

- object:
    {
      apiVersion: events.k8s.io/v1,
      kind: Event,
      metadata: { name: e },
      eventTime: *micro,
      action: a,
      reason: r,
      type: Normal,
      reportingInstance: i,
      reportingController: c,
      regarding: { namespace: default },
    }
  cases:
    old count: { deprecatedCount: 2 }
    old source: { deprecatedSource: { component: c } }
    old time: { deprecatedFirstTimestamp: "2020-01-01T00:00:00Z" }
    series without a time: { series: { count: 2 } }
    series in seconds: { series: { count: 2, lastObservedTime: "2020-01-01T00:00:00Z" } }

- object: { apiVersion: v1, kind: ConfigMap, metadata: { name: c } }
  cases:
    key in both maps: { data: { a: b }, binaryData: { a: Yg== } }
    two controllers:
      {
        metadata.ownerReferences:
          [
            { uid: "1", name: a, kind: K, apiVersion: v1, controller: true },
            { blockOwnerDeletion: true, controller: true, apiVersion: v1, kind: K, name: b, uid: "2" },
          ],
      }
    one owner twice:
      {
        metadata.ownerReferences:
          [
            { uid: "1", name: a, kind: K, apiVersion: v1, controller: true, blockOwnerDeletion: true },
            { blockOwnerDeletion: true, controller: true, apiVersion: v1, kind: K, name: a, uid: "1" },
          ],
      }
    both ways to delete dependents: { metadata.finalizers: [orphan, foregroundDeletion] }
    finalizer without a domain: { metadata.finalizers: [mine] }

- object: { apiVersion: v1, kind: Secret, metadata: { name: s } }
  cases:
    TLS without a key: { type: kubernetes.io/tls, stringData: { tls.crt: a } }
    TLS with empty values: { type: kubernetes.io/tls, stringData: { tls.crt: "", tls.key: "" } }
    empty SSH key: { type: kubernetes.io/ssh-auth, stringData: { ssh-privatekey: "" } }
    password alone: { type: kubernetes.io/basic-auth, stringData: { password: "" } }
    token without an account: { type: kubernetes.io/service-account-token }
    text over bytes: { data: { a: Yg== }, stringData: { a: c } }

- object: { apiVersion: v1, kind: Namespace, metadata: { name: n } }
  cases:
    own finalizer: { spec.finalizers: [a.io/b] }
    finalizer without a domain: { spec.finalizers: [mine] }
    unknown security level: { metadata.labels: { pod-security.kubernetes.io/enforce: none } }

- object: &node { apiVersion: v1, kind: Node, metadata: { name: n } }
  cases:
    one taint twice: { spec.taints: [{ key: k, effect: NoSchedule }, { key: k, value: v, effect: NoSchedule }] }
    one key with two effects: { spec.taints: [{ key: k, effect: NoSchedule }, { key: k, effect: NoExecute }] }
    two ranges of one family: { spec.podCIDRs: [10.0.0.0/24, 10.1.0.0/24] }
    negative capacity: { status.capacity: { cpu: -1 } }
    half a pod: { status.capacity: { pods: 500m } }

- object: { <<: *node, metadata: { name: stored } }
  update: status
  cases:
    one address twice: { status.addresses: !times [2, { type: InternalIP, address: 10.0.0.1 }] }
    negative capacity: { status.allocatable: { cpu: -1 } }

- object:
    {
      apiVersion: v1,
      kind: PersistentVolumeClaim,
      metadata: { name: c },
      spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Gi } } },
    }
  at: spec
  cases:
    one pod beside other modes: { accessModes.1: ReadWriteOncePod }
    sources that disagree:
      { dataSource: { kind: PersistentVolumeClaim, name: a }, dataSourceRef: { kind: PersistentVolumeClaim, name: b } }
    source alone: { dataSource: { kind: PersistentVolumeClaim, name: a } }
    reference alone: { dataSourceRef: { apiGroup: a.io, kind: K, name: a } }
    source of an unknown kind: { dataSource: { apiGroup: a.io, kind: K, name: a } }
    bad attributes class: { volumeAttributesClassName: A_ }

- object:
    {
      apiVersion: v1,
      kind: PersistentVolumeClaim,
      metadata: { name: stored, annotations: { volume.beta.kubernetes.io/storage-class: a } },
      spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Gi } } },
    }
  update: ""
  cases:
    class annotation changed: { metadata.annotations: { volume.beta.kubernetes.io/storage-class: b } }
    class annotation moved to the field: { metadata.annotations: null, spec.storageClassName: a }
    growth before binding: { spec.resources.requests.storage: 2Gi }

- object:
    {
      apiVersion: v1,
      kind: PersistentVolume,
      metadata: { name: v },
      spec: { accessModes: [ReadWriteOnce], capacity: { storage: 1Gi }, hostPath: { path: /a } },
    }
  at: spec
  cases:
    recycling the root: { hostPath.path: /, persistentVolumeReclaimPolicy: Recycle }
    two sources: { nfs: { server: s, path: /a } }
    local without affinity: { hostPath: null, local: { path: /a } }
    attributes class without CSI: { volumeAttributesClassName: a }
    empty attributes class: { hostPath: null, csi: { driver: d, volumeHandle: h }, volumeAttributesClassName: "" }
    secret without a namespace:
      { hostPath: null, csi: { driver: d, volumeHandle: h, controllerPublishSecretRef: { name: s } } }
    secret without a name:
      { hostPath: null, csi: { driver: d, volumeHandle: h, nodeExpandSecretRef: { namespace: n } } }

- object: { apiVersion: storage.k8s.io/v1, kind: StorageClass, metadata: { name: s }, provisioner: a.io/b }
  cases:
    empty parameter name: { parameters: { "": a } }
    large parameters: { parameters: { a: !repeat [262145, a] } }
    topology without values: { allowedTopologies: [{ matchLabelExpressions: [{ key: k, values: [] }] }] }
    one topology value twice: { allowedTopologies: [{ matchLabelExpressions: [{ key: k, values: [a, a] }] }] }
    one topology key twice:
      { allowedTopologies: [{ matchLabelExpressions: [{ key: k, values: [a] }, { key: k, values: [b] }] }] }
    one topology twice: { allowedTopologies: !times [2, { matchLabelExpressions: [{ key: k, values: [a] }] }] }

- object:
    {
      apiVersion: storage.k8s.io/v1,
      kind: VolumeAttributesClass,
      metadata: { name: s },
      driverName: a.io,
      parameters: { a: b },
    }
  cases:
    no parameters: { parameters: null }

- object: { apiVersion: storage.k8s.io/v1, kind: CSIDriver, metadata: { name: d }, spec: {} }
  at: spec
  cases:
    one audience twice: { tokenRequests: [{ audience: a }, { audience: a }] }
    short token: { tokenRequests: [{ audience: a, expirationSeconds: 599 }] }
    tokens in secrets without tokens: { serviceAccountTokenInSecrets: true }

- object:
    { apiVersion: storage.k8s.io/v1, kind: CSINode, metadata: { name: n }, spec: { drivers: [{ name: d, nodeID: n }] } }
  at: spec.drivers
  cases:
    one driver twice: { "1": { name: d, nodeID: m } }
    long node ID: { 0.nodeID: !repeat [257, n] }

- object: { apiVersion: storage.k8s.io/v1, kind: CSIStorageCapacity, metadata: { name: c }, storageClassName: s }
  cases:
    bad class name: { storageClassName: A_ }
    negative capacity: { capacity: -1 }

- object: { apiVersion: scheduling.k8s.io/v1, kind: PriorityClass, metadata: { name: p }, value: 1 }
  given:
    [
      {
        apiVersion: scheduling.k8s.io/v1,
        kind: PriorityClass,
        metadata: { name: usual },
        value: 1,
        globalDefault: true,
      },
    ]
  cases:
    reserved name: { metadata.name: system-mine }
    value of the system: { value: 1000000001 }
    second default: { globalDefault: true }

- object: { apiVersion: node.k8s.io/v1, kind: RuntimeClass, metadata: { name: r }, handler: h }
  cases:
    negative overhead: { overhead.podFixed: { cpu: -1 } }
    bad node selector: { scheduling.nodeSelector: { a: "b c" } }
    toleration without a key: { scheduling.tolerations: [{ operator: Equal }] }

- object: { apiVersion: v1, kind: LimitRange, metadata: { name: l }, spec: { limits: [{ type: Container }] } }
  at: spec.limits.0
  cases:
    request above the default limit: { default: { cpu: 1 }, defaultRequest: { cpu: 2 } }
    default above the maximum: { default: { cpu: 2 }, defaultRequest: { cpu: 1 }, max: { cpu: 1 } }
    default below the minimum: { default: { cpu: 1 }, min: { cpu: 2 } }
    ratio beyond the bounds: { min: { cpu: 1 }, max: { cpu: 2 }, maxLimitRequestRatio: { cpu: 3 } }
    defaults for pods: { type: Pod, default: { cpu: 1 } }
    maximum as the default: { max: { cpu: 1 } }

- object: { apiVersion: v1, kind: ResourceQuota, metadata: { name: q }, spec: { hard: { pods: 1 } } }
  at: spec
  cases:
    opposite scopes: { scopes: [BestEffort, NotBestEffort] }
    scope without such a resource: { scopes: [BestEffort], hard.cpu: 1 }
    half an object: { hard.pods: 500m }

- object:
    {
      apiVersion: rbac.authorization.k8s.io/v1,
      kind: Role,
      metadata: { name: r },
      rules: [{ verbs: [get], apiGroups: [""], resources: [pods] }],
    }
  cases:
    URL in a namespace: { rules.0.nonResourceURLs: [/a] }
    name with a colon: { metadata.name: "a:b" }

- object:
    {
      apiVersion: rbac.authorization.k8s.io/v1,
      kind: ClusterRoleBinding,
      metadata: { name: b },
      roleRef: { kind: ClusterRole, name: r },
    }
  cases:
    role of a namespace: { roleRef.kind: Role }
    account without a namespace: { subjects: [{ kind: ServiceAccount, name: s }] }
    account with the group of users:
      { subjects: [{ kind: ServiceAccount, name: s, namespace: n, apiGroup: rbac.authorization.k8s.io }] }

- object:
    {
      apiVersion: admissionregistration.k8s.io/v1,
      kind: ValidatingWebhookConfiguration,
      metadata: { name: w },
      webhooks:
        [{ name: a.b.c, sideEffects: None, admissionReviewVersions: [v1], clientConfig: { url: "https://a.invalid" } }],
    }
  at: webhooks.0
  cases:
    URL and Service: { clientConfig.service: { name: s, namespace: n } }
    URL with a query: { clientConfig.url: "https://a.invalid?b" }
    unknown review version: { admissionReviewVersions: [v2] }
    one review version twice: { admissionReviewVersions: [v1, v1] }
    one condition twice: { matchConditions: !times [2, { name: a, expression: "true" }] }
    all operations and one:
      { rules: [{ operations: ["*", CREATE], apiGroups: [""], apiVersions: [v1], resources: [pods] }] }

- object: { apiVersion: v1, kind: ConfigMap, metadata: { name: yaml } }
  cases:
    yes as a value: "{metadata: {name: yaml}, data: {a: yes}}"
    n as a value: "{metadata: {name: yaml}, data: {a: n}}"
    octal as a value: "{metadata: {name: yaml}, data: {a: 0440}}"
    number with underscores as a value: "{metadata: {name: yaml}, data: {a: 1_000}}"
    texts that look like other types: '{metadata: {name: yaml}, data: {a: "yes", b: 2020-01-01, c: 1:30, d: 1.2.3, e: yEs, f: 2020-01-01T00:00:00Z, g: ., h: e5, i: =, j: _1, k: 0x}}'
    keys that are no texts: "{metadata: {name: yaml}, data: {on: a, 010: b, 1.50: c}}"

- object:
    {
      apiVersion: v1,
      kind: PodTemplate,
      metadata: { name: yaml },
      template: { spec: { containers: [{ name: a, image: i }] } },
    }
  cases:
    numbers in other bases: |
      metadata: {name: yaml}
      template:
        spec:
          hostPID: on
          priority: -0x10
          terminationGracePeriodSeconds: 1_0
          containers: [{name: a, image: i, ports: [{containerPort: 0b11}, {containerPort: 089}, {containerPort: 1e2}]}]
          volumes: [{name: v, secret: {secretName: s, defaultMode: 0440}}, {name: w, secret: {secretName: s, defaultMode: 0o440}}]

- object: { apiVersion: v1, kind: ConfigMap, metadata: { name: owned } }
  given:
    - {
        apiVersion: rbac.authorization.k8s.io/v1,
        kind: Role,
        metadata: { name: operator },
        rules:
          [
            { apiGroups: [""], resources: [configmaps, secrets], verbs: [create, update] },
            { apiGroups: [""], resources: [secrets], verbs: [delete] },
            { apiGroups: [apps], resources: [deployments/finalizers], resourceNames: [mine], verbs: [update] },
          ],
      }
    - {
        apiVersion: rbac.authorization.k8s.io/v1,
        kind: RoleBinding,
        metadata: { name: operator },
        roleRef: { kind: Role, name: operator },
        subjects: [{ kind: User, name: operator }],
      }
  as: operator
  at: metadata
  cases:
    owner that is not blocked:
      { ownerReferences: [&other { apiVersion: apps/v1, kind: Deployment, name: other, uid: "1" }] }
    blocking an owner without permission: { ownerReferences: [&blocked { <<: *other, blockOwnerDeletion: true }] }
    blocking an owner with permission: { ownerReferences: [{ <<: *blocked, name: mine }] }
    blocking an owner of an unknown kind: { ownerReferences: [{ <<: *blocked, kind: Other }] }

- object: { apiVersion: v1, kind: ConfigMap, metadata: { name: owned, ownerReferences: [*blocked] } }
  as: operator
  update: ""
  cases:
    owner removed without permission to delete: { metadata.ownerReferences: null }
    owner kept: { data: { a: b } }

- object: { apiVersion: v1, kind: Secret, metadata: { name: owned, ownerReferences: [*blocked] } }
  as: operator
  update: ""
  cases:
    owner added beside one that was blocked: { metadata.ownerReferences.1: { <<: *other, uid: "2" } }
    blocked owner added: { metadata.ownerReferences.1: { <<: *blocked, uid: "2" } }
