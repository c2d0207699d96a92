- object: &pod
    apiVersion: v1
    kind: Pod
    metadata: { name: p }
    spec: { containers: [{ name: a, image: i }] }
  at: spec
  cases:
    user namespace with host network: { hostUsers: false, hostNetwork: true }
    user namespace with host PIDs: { hostUsers: false, hostPID: true }
    user namespace with host IPC: { hostUsers: false, hostIPC: true }
    user namespace alone: { hostUsers: false }
    user namespace with a device:
      {
        hostUsers: false,
        volumes: &claim [{ name: v, persistentVolumeClaim: { claimName: c } }],
        containers.0.volumeDevices: [{ name: v, devicePath: /d }],
      }
    unmasked proc in the host's user namespace: { containers.0.securityContext: { procMount: Unmasked } }
    unmasked proc in a user namespace: { hostUsers: false, containers.0.securityContext: { procMount: Unmasked } }
    shared processes with host PIDs: { shareProcessNamespace: true, hostPID: true }
    host network defaults the host port: { hostNetwork: true, containers.0.ports: [{ containerPort: 80 }] }
    host network with another host port:
      { hostNetwork: true, containers.0.ports: [{ containerPort: 80, hostPort: 81 }] }
    host network with one port twice:
      {
        hostNetwork: true,
        containers.0.ports: [{ containerPort: 80 }],
        containers.1: { name: b, image: i, ports: [{ containerPort: 80 }] },
      }
    one host port for two protocols:
      { containers.0.ports: [{ containerPort: 80, hostPort: 80 }, { containerPort: 80, hostPort: 80, protocol: UDP }] }
    one port name twice: { containers.0.ports: [{ containerPort: 80, name: x }, { containerPort: 81, name: x }] }
    init container with a container's name: { initContainers: [{ name: a, image: i }] }
    init container with a probe: { initContainers: [{ name: b, image: i, livenessProbe: { tcpSocket: { port: 1 } } }] }
    sidecar with a probe:
      { initContainers: [{ name: b, image: i, restartPolicy: Always, livenessProbe: { tcpSocket: { port: 1 } } }] }
    init container that restarts on resize:
      {
        initContainers: [{ name: b, image: i, resizePolicy: [{ resourceName: cpu, restartPolicy: RestartContainer }] }],
      }
    restart on resize in a pod that never restarts:
      { restartPolicy: Never, containers.0.resizePolicy: [{ resourceName: cpu, restartPolicy: RestartContainer }] }
    node name with a gate: { nodeName: n, schedulingGates: [{ name: g }] }
    one gate twice: { schedulingGates: [{ name: g }, { name: g }] }
    padded image: { containers.0.image: " i" }
    undeclared claim: { containers.0.resources: { claims: [{ name: c }] } }
    undeclared claim among others:
      { resourceClaims: &claims [{ name: d, resourceClaimName: d }], containers.0.resources: { claims: [{ name: c }] } }
    declared claim: { resourceClaims: *claims, containers.0.resources: { claims: [{ name: d }] } }
    claim used twice: { resourceClaims: *claims, containers.0.resources: { claims: [{ name: d }, { name: d }] } }
    claim used whole and in part:
      { resourceClaims: *claims, containers.0.resources: { claims: [{ name: d }, { name: d, request: r }] } }
    two requests of a claim:
      {
        resourceClaims: *claims,
        containers.0.resources: { claims: [{ name: d, request: q }, { name: d, request: r }] },
      }
    one request of a claim twice:
      {
        resourceClaims: *claims,
        containers.0.resources: { claims: [{ name: d, request: r }, { name: d, request: r }] },
      }
    claim declared twice: { resourceClaims: [{ name: d, resourceClaimName: d }, { name: d, resourceClaimName: e }] }
    claim without a source: { resourceClaims: [{ name: d }] }
    claim with two sources: { resourceClaims: [{ name: d, resourceClaimName: d, resourceClaimTemplateName: t }] }
    claim with bad names: { resourceClaims: [{ name: D, resourceClaimName: D_ }] }
    huge pages alone: { containers.0.resources: { limits: { hugepages-2Mi: 2Mi } } }
    huge pages with memory: { containers.0.resources: { limits: { hugepages-2Mi: 2Mi, memory: 1Gi } } }
    request above limit: { containers.0.resources: { limits: { cpu: 1 }, requests: { cpu: 2 } } }
    extended request without a limit: { containers.0.resources: { requests: { a.io/gpu: 1 } } }
    extended request below its limit: { containers.0.resources: { requests: { a.io/gpu: 1 }, limits: { a.io/gpu: 2 } } }
    extended resource named like a quota: { containers.0.resources: { limits: { requests.a.io/gpu: 1 } } }
    pod requests below those of containers:
      { resources: { requests: { cpu: 1 } }, containers.0.resources: { requests: { cpu: 2 } } }
    container limit above the pod's:
      { resources: { limits: { cpu: 1 } }, containers.0.resources: { limits: { cpu: 2 }, requests: { cpu: 1 } } }
    pod request above its limit: { resources: { requests: { cpu: 2 }, limits: { cpu: 1 } } }
    pod request for storage: { resources: { requests: { ephemeral-storage: 1Gi } } }
    pod limit alone: { resources: { limits: { cpu: 1, memory: 1Gi } } }
    pod limit with container requests:
      { resources: { limits: { cpu: 2 } }, containers.0.resources: { requests: { cpu: 1 } } }
    pod resources with claims: { resourceClaims: *claims, resources: { claims: [{ name: d }] } }
    pod resources on Windows: { os: { name: windows }, resources: { requests: { cpu: 1 } } }
    restart rules without a policy:
      { containers.0.restartPolicyRules: &rules [{ action: Restart, exitCodes: { operator: In, values: [1] } }] }
    restart rules with a policy: { containers.0.restartPolicy: Never, containers.0.restartPolicyRules: *rules }
    restart rule without exit codes:
      { containers.0.restartPolicy: Never, containers.0.restartPolicyRules: [{ action: Restart }] }
    restart rule with unknown words:
      {
        containers.0.restartPolicy: Never,
        containers.0.restartPolicyRules: [{ action: Stop, exitCodes: { operator: Is, values: [1] } }],
      }
    too many restart rules:
      {
        containers.0.restartPolicy: Never,
        containers.0.restartPolicyRules: !times [21, { action: Restart, exitCodes: { operator: In, values: [1] } }],
      }
    volume as mount and device:
      {
        volumes: *claim,
        containers.0.volumeMounts: [{ name: v, mountPath: /m }],
        containers.0.volumeDevices: [{ name: v, devicePath: /d }],
      }
    path as mount and device:
      {
        volumes: *claim,
        volumes.1: { name: w },
        containers.0.volumeMounts: [{ name: w, mountPath: /d }],
        containers.0.volumeDevices: [{ name: v, devicePath: /d }],
      }
    device path with backsteps: { volumes: *claim, containers.0.volumeDevices: [{ name: v, devicePath: /d/../e }] }
    device from an empty folder: { volumes: [{ name: v }], containers.0.volumeDevices: [{ name: v, devicePath: /d }] }
    two kinds of sub path:
      { volumes: [{ name: v }], containers.0.volumeMounts: [{ name: v, mountPath: /m, subPath: a, subPathExpr: b }] }
    bidirectional mount without privileges:
      {
        volumes: [{ name: v }],
        containers.0.volumeMounts: [{ name: v, mountPath: /m, mountPropagation: Bidirectional }],
      }
    recursive read-only mount that is writable:
      { volumes: [{ name: v }], containers.0.volumeMounts: [{ name: v, mountPath: /m, recursiveReadOnly: Enabled }] }
    claim of the pod's own ephemeral volume:
      {
        volumes:
          [
            {
              name: e,
              ephemeral:
                &ephemeral {
                  volumeClaimTemplate:
                    { spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Gi } } } },
                },
            },
            { name: v, persistentVolumeClaim: { claimName: p-e } },
          ],
      }
    ephemeral volume with too long a claim name:
      { /metadata.name: !repeat [250, p], volumes: [{ name: data, ephemeral: *ephemeral }] }
    file that starts with two dots: { volumes: [{ name: v, configMap: { name: c, items: [{ key: k, path: ..k }] } }] }
    projected token without an account:
      { volumes: [{ name: v, projected: { sources: [{ serviceAccountToken: { path: t } }] } }] }
    projected token with an account:
      { serviceAccountName: s, volumes: [{ name: v, projected: { sources: [{ serviceAccountToken: { path: t } }] } }] }
    projected token that lasts too long:
      {
        serviceAccountName: s,
        volumes:
          [{ name: v, projected: { sources: [{ serviceAccountToken: { path: t, expirationSeconds: 4294967297 } }] } }],
      }
    image volume without a reference: { volumes: [{ name: v, image: {} }] }
    image volume with an unknown policy: { volumes: [{ name: v, image: { reference: i, pullPolicy: Often } }] }
    flex volume with a reserved option:
      { volumes: [{ name: v, flexVolume: { driver: d, options: { kubernetes.io/a: b } } }] }
    variable from a file of no volume:
      { containers.0.env: &fromFile [{ name: A, valueFrom: { fileKeyRef: { volumeName: v, path: f, key: K } } }] }
    variable from a file of a claim: { volumes: *claim, containers.0.env: *fromFile }
    variable from a file of an empty folder: { volumes: [{ name: v }], containers.0.env: *fromFile }
    variable with value and source:
      { containers.0.env: [{ name: A, value: b, valueFrom: { fieldRef: { fieldPath: metadata.name } } }] }
    variable with a wrong divisor:
      { containers.0.env: [{ name: A, valueFrom: { resourceFieldRef: { resource: limits.cpu, divisor: 1Mi } } }] }
    variable with a wrong divisor for storage:
      {
        containers.0.env:
          [{ name: A, valueFrom: { resourceFieldRef: { resource: limits.ephemeral-storage, divisor: 1m } } }],
      }
    variable with a wrong divisor for huge pages:
      {
        containers.0.env:
          [{ name: A, valueFrom: { resourceFieldRef: { resource: limits.hugepages-2Mi, divisor: 1m } } }],
      }
    sleep beyond the grace period:
      { terminationGracePeriodSeconds: 5, containers.0.lifecycle: { preStop: { sleep: { seconds: 6 } } } }
    probe with two handlers: { containers.0.readinessProbe: { exec: { command: [a] }, tcpSocket: { port: 1 } } }
    escalation forbidden but privileged:
      { containers.0.securityContext: { privileged: true, allowPrivilegeEscalation: false } }
    network sysctl with host network:
      { hostNetwork: true, securityContext: { sysctls: [{ name: net.core.somaxconn, value: "1" }] } }
    IPC sysctl with host IPC: { hostIPC: true, securityContext: { sysctls: [{ name: kernel.shmmax, value: "1" }] } }
    other sysctl with host IPC: { hostIPC: true, securityContext: { sysctls: [{ name: kernel.panic, value: "1" }] } }
    padded AppArmor profile: { securityContext: { appArmorProfile: { type: Localhost, localhostProfile: " a" } } }
    empty AppArmor profile: { securityContext: { appArmorProfile: { type: Localhost, localhostProfile: "" } } }
    AppArmor profile of another type:
      { securityContext: { appArmorProfile: { type: Unconfined, localhostProfile: a } } }
    seccomp type without its profile: { securityContext: { seccompProfile: { type: Localhost } } }
    AppArmor annotation for no container:
      { /metadata.annotations: { container.apparmor.security.beta.kubernetes.io/b: runtime/default } }
    AppArmor annotation with an unknown value:
      { /metadata.annotations: { container.apparmor.security.beta.kubernetes.io/a: other } }
    AppArmor annotation alone:
      { /metadata.annotations: &armor { container.apparmor.security.beta.kubernetes.io/a: localhost/x } }
    AppArmor annotation against the type:
      { /metadata.annotations: *armor, containers.0.securityContext: { appArmorProfile: { type: Unconfined } } }
    AppArmor annotation against the profile:
      {
        /metadata.annotations: *armor,
        containers.0.securityContext: { appArmorProfile: { type: Localhost, localhostProfile: y } },
      }
    AppArmor annotation against the pod's type:
      { /metadata.annotations: *armor, securityContext: { appArmorProfile: { type: Unconfined } } }
    seccomp annotation with an unknown value:
      { /metadata.annotations: { seccomp.security.alpha.kubernetes.io/pod: other } }
    seccomp annotation with backsteps:
      { /metadata.annotations: { container.seccomp.security.alpha.kubernetes.io/a: localhost/../a } }
    seccomp annotation against the type:
      {
        /metadata.annotations: { seccomp.security.alpha.kubernetes.io/pod: unconfined },
        securityContext: { seccompProfile: { type: RuntimeDefault } },
      }
    seccomp annotation with the old default:
      {
        /metadata.annotations: { seccomp.security.alpha.kubernetes.io/pod: docker/default },
        securityContext: { seccompProfile: { type: RuntimeDefault } },
      }
    seccomp annotation against a container's profile:
      {
        /metadata.annotations: { container.seccomp.security.alpha.kubernetes.io/a: localhost/a },
        containers.0.securityContext: { seccompProfile: { type: Localhost, localhostProfile: b } },
      }
    mirror pod without a node: { /metadata.annotations: { kubernetes.io/config.mirror: m } }
    deletion cost that is no number: { /metadata.annotations: { controller.kubernetes.io/pod-deletion-cost: high } }
    deletion cost with a plus: { /metadata.annotations: { controller.kubernetes.io/pod-deletion-cost: "+1" } }
    deletion cost beyond 32 bits:
      { /metadata.annotations: { controller.kubernetes.io/pod-deletion-cost: "2147483648" } }
    negative deletion cost: { /metadata.annotations: { controller.kubernetes.io/pod-deletion-cost: "-5" } }
    Windows options on Linux:
      {
        os: { name: linux },
        securityContext: { windowsOptions: {} },
        containers.0.securityContext: { windowsOptions: {} },
      }
    Linux pod settings on Windows:
      {
        os: { name: windows },
        hostPID: true,
        hostIPC: true,
        hostUsers: true,
        securityContext:
          {
            runAsUser: 1,
            runAsGroup: 1,
            fsGroup: 1,
            fsGroupChangePolicy: Always,
            supplementalGroups: [1],
            supplementalGroupsPolicy: Merge,
            seLinuxOptions: {},
            seLinuxChangePolicy: Recursive,
            seccompProfile: { type: Unconfined },
            appArmorProfile: { type: Unconfined },
            sysctls: [{ name: a, value: b }],
          },
      }
    shared processes on Windows: { os: { name: windows }, shareProcessNamespace: false }
    Linux container settings on Windows:
      {
        os: { name: windows },
        containers.0.securityContext:
          {
            runAsUser: 1,
            runAsGroup: 1,
            privileged: false,
            capabilities: {},
            readOnlyRootFilesystem: true,
            allowPrivilegeEscalation: true,
            procMount: Default,
            seLinuxOptions: {},
            seccompProfile: { type: Unconfined },
            appArmorProfile: { type: Unconfined },
          },
      }
    host process without host network: { securityContext: { windowsOptions: { hostProcess: true } } }
    host process with host network: { hostNetwork: true, securityContext: { windowsOptions: { hostProcess: true } } }
    host process in one container:
      {
        hostNetwork: true,
        containers.1: { name: b, image: i, securityContext: { windowsOptions: { hostProcess: true } } },
      }
    host process against the pod:
      {
        hostNetwork: true,
        securityContext: { windowsOptions: { hostProcess: false } },
        containers.0.securityContext: { windowsOptions: { hostProcess: true } },
      }
    empty Windows options: { securityContext: { windowsOptions: { runAsUserName: "", gmsaCredentialSpec: "" } } }
    bad credential name: { securityContext: { windowsOptions: { gmsaCredentialSpecName: A_ } } }
    Windows user with two backslashes: { securityContext: { windowsOptions: { runAsUserName: 'a\b\c' } } }
    Windows user with a colon: { securityContext: { windowsOptions: { runAsUserName: "a:b" } } }
    Windows user of dots: { securityContext: { windowsOptions: { runAsUserName: ".." } } }
    Windows domain without a user: { securityContext: { windowsOptions: { runAsUserName: 'a\' } } }
    Windows user in a domain: { securityContext: { windowsOptions: { runAsUserName: 'NT AUTHORITY\SYSTEM' } } }
    host name override with host network: { hostnameOverride: h, hostNetwork: true }
    long host name override: { hostnameOverride: !repeat [65, h] }
    no DNS policy and no servers: { dnsPolicy: None, dnsConfig: { searches: [a] } }
    too many search domains: { dnsConfig: { searches: !times [33, a] } }
    too long a search list: { dnsConfig: { searches: !times [11, !repeat [200, a]] } }
    toleration seconds without NoExecute: { tolerations: [{ key: k, effect: NoSchedule, tolerationSeconds: 1 }] }
    toleration that exists with a value: { tolerations: [{ key: k, operator: Exists, value: v }] }
    toleration of everything: { tolerations: [{ operator: Exists }] }
    one spread constraint twice:
      { topologySpreadConstraints: !times [2, { maxSkew: 1, topologyKey: z, whenUnsatisfiable: DoNotSchedule }] }
    minimum domains when scheduled anyway:
      { topologySpreadConstraints: [{ maxSkew: 1, topologyKey: z, whenUnsatisfiable: ScheduleAnyway, minDomains: 2 }] }
    spread key also in its selector:
      {
        /metadata.labels: { k: v },
        topologySpreadConstraints:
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
    spread key merged into its selector:
      {
        /metadata.labels: { k: v },
        topologySpreadConstraints:
          [{ maxSkew: 1, topologyKey: z, whenUnsatisfiable: DoNotSchedule, matchLabelKeys: [k], labelSelector: {} }],
      }
    affinity key also in its selector:
      {
        /metadata.labels: { k: v },
        affinity.podAffinity.requiredDuringSchedulingIgnoredDuringExecution:
          [{ topologyKey: z, matchLabelKeys: [k], labelSelector: { matchLabels: { k: v } } }],
      }
    affinity key to match and to mismatch:
      {
        affinity.podAntiAffinity.requiredDuringSchedulingIgnoredDuringExecution:
          [{ topologyKey: z, matchLabelKeys: [k], mismatchLabelKeys: [k], labelSelector: {} }],
      }
    affinity keys without a selector:
      { affinity.podAffinity.requiredDuringSchedulingIgnoredDuringExecution: [{ topologyKey: z, matchLabelKeys: [k] }] }
    unknown priority class: { priorityClassName: none }
    priority against its class: { priorityClassName: system-node-critical, priority: 5 }
    priority of its class: { priorityClassName: system-node-critical, priority: 2000001000 }
    preemption against its class: { priorityClassName: system-node-critical, preemptionPolicy: Never }
    unknown runtime class: { runtimeClassName: none }
    overhead without a runtime class: { overhead: { cpu: 1 } }

- object:
    <<: *pod
    metadata: { name: stored, annotations: { container.apparmor.security.beta.kubernetes.io/a: runtime/default } }
    spec: { activeDeadlineSeconds: 10, containers: [{ name: a, image: i }, { name: b, image: i }] }
  update: ""
  cases:
    AppArmor annotation removed: { metadata.annotations: null }
    AppArmor annotation added:
      {
        metadata.annotations:
          {
            container.apparmor.security.beta.kubernetes.io/a: runtime/default,
            container.apparmor.security.beta.kubernetes.io/b: unconfined,
          },
      }
    mirror annotation added:
      {
        metadata.annotations:
          { container.apparmor.security.beta.kubernetes.io/a: runtime/default, kubernetes.io/config.mirror: m },
      }
    padded image: { spec.containers.0.image: "j " }
    other image: { spec.containers.0.image: j }
    later deadline: { spec.activeDeadlineSeconds: 11 }
    gate added: { spec.schedulingGates: [{ name: g }] }

- object: { <<: *pod, metadata: { name: running } }
  update: status
  at: status
  cases:
    two addresses of one family: { podIP: 10.0.0.1, podIPs: [{ ip: 10.0.0.1 }, { ip: 10.0.0.2 }] }
    addresses of both families: { podIP: 10.0.0.1, podIPs: [{ ip: 10.0.0.1 }, { ip: "fd00::1" }] }
    two host addresses of one family: { hostIP: 10.0.0.1, hostIPs: [{ ip: 10.0.0.1 }, { ip: 10.0.0.2 }] }
    status of an undeclared claim: { resourceClaimStatuses: [{ name: c }] }
