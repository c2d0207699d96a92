- object: &deployment
    apiVersion: apps/v1
    kind: Deployment
    metadata: { name: d }
    spec: &spec
      selector: { matchLabels: { a: b } }
      template: &template { metadata: { labels: { a: b } }, spec: { containers: [{ name: a, image: i }] } }
  at: spec
  cases:
    host network leaves the host port unset:
      { template.spec.hostNetwork: true, template.spec.containers.0.ports: [{ containerPort: 80 }] }
    host network with another host port:
      { template.spec.hostNetwork: true, template.spec.containers.0.ports: [{ containerPort: 80, hostPort: 81 }] }
    host network with one port twice:
      {
        template.spec.hostNetwork: true,
        template.spec.containers.0.ports: [{ containerPort: 80 }],
        template.spec.containers.1: { name: b, image: i, ports: [{ containerPort: 80 }] },
      }
    limits leave requests unset: { template.spec.containers.0.resources: { limits: { cpu: 1 } } }
    pod limits leave requests unset: { template.spec.resources: { limits: { cpu: 1 } } }
    padded image: { template.spec.containers.0.image: " i" }
    projected token without an account:
      { template.spec.volumes: [{ name: v, projected: { sources: [{ serviceAccountToken: { path: t } }] } }] }
    image volume without a reference: { template.spec.volumes: [{ name: v, image: {} }] }
    node name with a gate: { template.spec.nodeName: n, template.spec.schedulingGates: [{ name: g }] }
    user namespace with host network: { template.spec.hostUsers: false, template.spec.hostNetwork: true }
    undeclared claim: { template.spec.containers.0.resources: { claims: [{ name: c }] } }
    AppArmor annotation for no container:
      { template.metadata.annotations: { container.apparmor.security.beta.kubernetes.io/b: unconfined } }
    AppArmor annotation against the type:
      {
        template.metadata.annotations: { container.apparmor.security.beta.kubernetes.io/a: unconfined },
        template.spec.containers.0.securityContext: { appArmorProfile: { type: RuntimeDefault } },
      }
    AppArmor annotation against the pod's type:
      {
        template.metadata.annotations: { container.apparmor.security.beta.kubernetes.io/a: unconfined },
        template.spec.securityContext: { appArmorProfile: { type: RuntimeDefault } },
      }
    large annotations in the template: { template.metadata.annotations: { a: !repeat [262145, a] } }
    affinity key also in its selector:
      {
        template.spec.affinity.podAffinity.requiredDuringSchedulingIgnoredDuringExecution:
          [{ topologyKey: z, matchLabelKeys: [k], labelSelector: { matchLabels: { k: v } } }],
      }
    spread key also in its selector:
      {
        template.spec.topologySpreadConstraints:
          [
            {
              maxSkew: 1,
              topologyKey: z,
              whenUnsatisfiable: DoNotSchedule,
              matchLabelKeys: [k],
              labelSelector: { matchLabels: { k: v } },
            },
          ],
      }
    selector of other labels: { selector.matchLabels: { a: c } }
    selector by expression: { selector: { matchExpressions: [{ key: a, operator: In, values: [b] }] } }
    no surge and none unavailable: { strategy.rollingUpdate: { maxSurge: 0, maxUnavailable: 0% } }
    no surge and none unavailable, with two zeros: { strategy.rollingUpdate: { maxSurge: 00%, maxUnavailable: 0 } }
    more than all unavailable: { strategy.rollingUpdate: { maxUnavailable: 101% } }
    recreate with rolling settings: { strategy: { type: Recreate, rollingUpdate: {} } }
    deadline within the ready time: { minReadySeconds: 600 }
    pod deadline: { template.spec.activeDeadlineSeconds: 1 }
    pods that do not restart: { template.spec.restartPolicy: Never }

- object: { <<: *deployment, kind: DaemonSet }
  at: spec
  cases:
    pod deadline: { template.spec.activeDeadlineSeconds: 1 }
    surge and unavailable: { updateStrategy.rollingUpdate: { maxSurge: 1, maxUnavailable: 1 } }
    surge alone: { updateStrategy.rollingUpdate: { maxSurge: 1 } }
    neither surge nor unavailable: { updateStrategy.rollingUpdate: { maxUnavailable: 0 } }
    on delete with rolling settings: { updateStrategy: { type: OnDelete, rollingUpdate: { maxSurge: 1 } } }
    empty selector: { selector: {} }

- object:
    <<: *deployment
    kind: DaemonSet
    metadata: { name: exporter }
    spec:
      {
        <<: *spec,
        template:
          {
            <<: *template,
            spec: { hostNetwork: true, containers: [{ name: a, image: i, ports: [{ containerPort: 80 }] }] },
          },
      }
  update: ""
  at: spec.template.spec
  cases:
    another port on the host network: { containers.0.ports.0.containerPort: 81 }
    off the host network: { hostNetwork: false }

- object: { <<: *deployment, kind: ReplicaSet }
  at: spec
  cases:
    pod deadline: { template.spec.activeDeadlineSeconds: 1 }
    Linux user on Windows: { template.spec.os: { name: windows }, template.spec.securityContext: { runAsUser: 1 } }

- object: { apiVersion: v1, kind: ReplicationController, metadata: { name: r }, spec: { template: *template } }
  at: spec
  cases:
    pod deadline: { template.spec.activeDeadlineSeconds: 1 }
    selector of other labels: { selector: { a: c } }
    user namespace with host PIDs: { template.spec.hostUsers: false, template.spec.hostPID: true }

- object: { apiVersion: v1, kind: PodTemplate, metadata: { name: t }, template: *template }
  cases:
    undeclared claim: { template.spec.containers.0.resources: { claims: [{ name: c }] } }

- object: { <<: *deployment, kind: StatefulSet }
  at: spec
  cases:
    pod deadline: { template.spec.activeDeadlineSeconds: 1 }
    name with a dot: { /metadata.name: a.b }
    service name with a dot: { serviceName: a.b }
    mount of a claim template:
      {
        volumeClaimTemplates:
          &claims [
            {
              metadata: { name: v },
              spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Gi } } },
            },
          ],
        template.spec.containers.0.volumeMounts: [{ name: v, mountPath: /v }],
      }
    device of a claim template:
      { volumeClaimTemplates: *claims, template.spec.containers.0.volumeDevices: [{ name: v, devicePath: /v }] }
    mount of no claim template:
      { volumeClaimTemplates: *claims, template.spec.containers.0.volumeMounts: [{ name: w, mountPath: /v }] }
    claim template without a size:
      { volumeClaimTemplates: [{ metadata: { name: v }, spec: { accessModes: [ReadWriteOnce] } }] }
    rolling update without settings: { updateStrategy: { type: RollingUpdate } }
    user namespace with host IPC: { template.spec.hostUsers: false, template.spec.hostIPC: true }

- object: { apiVersion: apps/v1, kind: ControllerRevision, metadata: { name: r }, revision: 1, data: { a: b } }
  cases:
    no data: { data: null }
    a list as data: { data: [a] }

- object: &job
    apiVersion: batch/v1
    kind: Job
    metadata: { name: j }
    spec: &jobSpec { template: { spec: { restartPolicy: Never, containers: [{ name: a, image: i }] } } }
  at: spec
  cases:
    exit codes out of order:
      { podFailurePolicy.rules: [{ action: Ignore, onExitCodes: { operator: In, values: [2, 1] } }] }
    exit codes in order:
      { podFailurePolicy.rules: &rules [{ action: Ignore, onExitCodes: { operator: In, values: [1, 2] } }] }
    one exit code twice: { podFailurePolicy.rules: [{ action: Ignore, onExitCodes: { operator: In, values: [1, 1] } }] }
    exit code zero: { podFailurePolicy.rules: [{ action: Ignore, onExitCodes: { operator: In, values: [0] } }] }
    exit codes of no container:
      { podFailurePolicy.rules: [{ action: Ignore, onExitCodes: { containerName: b, operator: In, values: [1] } }] }
    too many failure rules: { podFailurePolicy.rules: !times [21, { action: Ignore, onPodConditions: [{ type: A }] }] }
    too many conditions in a rule:
      { podFailurePolicy.rules: [{ action: Ignore, onPodConditions: !times [21, { type: A }] }] }
    failure rule without a cause: { podFailurePolicy.rules: [{ action: Ignore }] }
    failing an index without a limit for it:
      { podFailurePolicy.rules: [{ action: FailIndex, onPodConditions: [{ type: A }] }] }
    failure policy with early replacement: { podFailurePolicy.rules: *rules, podReplacementPolicy: TerminatingOrFailed }
    failure policy with restarts: { podFailurePolicy.rules: *rules, template.spec.restartPolicy: OnFailure }
    limit per index without indexes: { backoffLimitPerIndex: 1 }
    indexes with parallelism alone: { completionMode: Indexed, parallelism: 2 }
    long controller name: { managedBy: !repeat [16, a.b/] }
    long name: { /metadata.name: !repeat [64, j] }
    own selector without saying so: { selector: { matchLabels: { a: b } }, template.metadata.labels: { a: b } }
    own selector: { manualSelector: true, selector: { matchLabels: { a: b } }, template.metadata.labels: { a: b } }
    undeclared claim: { template.spec.containers.0.resources: { claims: [{ name: c }] } }

- object:
    &indexed { <<: *job, metadata: { name: indexed }, spec: { <<: *jobSpec, completionMode: Indexed, completions: 5 } }
  at: spec
  cases:
    name too long for its pods: { /metadata.name: !repeat [62, j] }
    name with a dot: { /metadata.name: a.b }
    more failed indexes than completions: { backoffLimitPerIndex: 1, maxFailedIndexes: 6 }
    failed indexes without a limit per index: { maxFailedIndexes: 1 }
    many completions without a bound on failures: { completions: 100001, backoffLimitPerIndex: 1 }
    many completions with high bounds:
      { completions: 100001, backoffLimitPerIndex: 1, maxFailedIndexes: 10001, parallelism: 10001 }
    success policy without rules: { successPolicy.rules: [] }
    empty success rule: { successPolicy.rules: [{}] }
    too many success rules: { successPolicy.rules: !times [21, { succeededCount: 1 }] }
    success by indexes and count: { successPolicy.rules: [{ succeededIndexes: "0,2-3", succeededCount: 3 }] }
    success count above completions: { successPolicy.rules: [{ succeededCount: 6 }] }
    negative success count: { successPolicy.rules: [{ succeededCount: -1 }] }
    success count above its indexes: { successPolicy.rules: [{ succeededIndexes: 0-1, succeededCount: 3 }] }
    success index beyond completions: { successPolicy.rules: [{ succeededIndexes: "5" }] }
    success indexes out of order: { successPolicy.rules: [{ succeededIndexes: "2,1" }] }
    success range backwards: { successPolicy.rules: [{ succeededIndexes: 3-1 }] }
    success range of three parts: { successPolicy.rules: [{ succeededIndexes: 1-2-3 }] }
    success index that is no number: { successPolicy.rules: [{ succeededIndexes: a }] }

- object: *indexed
  update: status
  at: status
  cases:
    completed index beyond completions: { completedIndexes: "7" }
    completed indexes out of order: { completedIndexes: "2,1" }
    completed indexes: { completedIndexes: "0,2-4" }
    complete without its announcement:
      {
        startTime: &time "2020-01-01T00:00:00Z",
        completionTime: *time,
        conditions: [{ type: Complete, status: "True" }],
      }
    failed without its announcement: { startTime: *time, conditions: [{ type: Failed, status: "True" }] }
    more ready than active: { ready: 1 }

- object:
    {
      apiVersion: batch/v1,
      kind: CronJob,
      metadata: { name: c },
      spec: { schedule: "* * * * *", jobTemplate: { spec: *jobSpec } },
    }
  at: spec
  cases:
    zone PST: { timeZone: PST }
    zone as an offset: { timeZone: "+01:00" }
    zone in lower case: { timeZone: europe/berlin }
    alias in lower case: { timeZone: asia/kolkata }
    alias in upper case: { timeZone: US/PACIFIC }
    zone utc: { timeZone: utc }
    zone Local: { timeZone: Local }
    empty zone: { timeZone: "" }
    zone Europe/Berlin: { timeZone: Europe/Berlin }
    zone Asia/Kolkata: { timeZone: Asia/Kolkata }
    zone Etc/UTC: { timeZone: Etc/UTC }
    zone Etc/GMT+1: { timeZone: Etc/GMT+1 }
    zone UTC: { timeZone: UTC }
    zone with small words: { timeZone: America/Port-au-Prince }
    zone in the schedule: { schedule: "TZ=UTC * * * * *" }
    zone in both places: { schedule: "CRON_TZ=UTC * * * * *", timeZone: UTC }
    minute 60: { schedule: "60 * * * *" }
    day zero: { schedule: "* * 0 * *" }
    weekday 7: { schedule: "* * * * 7" }
    range backwards: { schedule: "5-1 * * * *" }
    step zero: { schedule: "*/0 * * * *" }
    word as a minute: { schedule: "a * * * *" }
    six fields: { schedule: "* * * * * *" }
    names of days: { schedule: "0 0 ? JAN mon-fri" }
    unknown macro: { schedule: "@often" }
    interval: { schedule: "@every 90s" }
    long name: { /metadata.name: !repeat [53, c] }
    exit codes out of order:
      { jobTemplate.spec.podFailurePolicy.rules: [{ action: Ignore, onExitCodes: { operator: In, values: [2, 1] } }] }
    user namespace with host network:
      { jobTemplate.spec.template.spec.hostUsers: false, jobTemplate.spec.template.spec.hostNetwork: true }

- object:
    {
      apiVersion: autoscaling/v2,
      kind: HorizontalPodAutoscaler,
      metadata: { name: h },
      spec: { maxReplicas: 2, scaleTargetRef: { apiVersion: apps/v1, kind: Deployment, name: d } },
    }
  at: spec
  cases:
    minimum above maximum: { minReplicas: 3 }
    value and utilization:
      {
        metrics:
          [
            {
              type: Resource,
              resource: { name: cpu, target: { type: Utilization, averageUtilization: 1, averageValue: 1 } },
            },
          ],
      }
    value and value per pod:
      {
        metrics:
          [{ type: External, external: { metric: { name: m }, target: { type: Value, value: 1, averageValue: 1 } } }],
      }
    type without its source: { metrics: [{ type: Pods }] }
    described object without a group:
      {
        metrics:
          [
            {
              type: Object,
              object:
                { describedObject: { kind: Service, name: s }, metric: { name: m }, target: { type: Value, value: 1 } },
            },
          ],
      }
    negative tolerance: { behavior.scaleUp: { tolerance: -1 } }
    long window: { behavior.scaleDown: { stabilizationWindowSeconds: 3601 } }
    one direction only: { behavior.scaleDown: { selectPolicy: Disabled } }

- object: { apiVersion: policy/v1, kind: PodDisruptionBudget, metadata: { name: b }, spec: {} }
  at: spec
  cases:
    both bounds: { minAvailable: 1, maxUnavailable: 1 }
    more than all: { minAvailable: 101% }
    number as text: { maxUnavailable: "1" }
