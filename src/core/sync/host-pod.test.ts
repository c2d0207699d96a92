import { readFileSync } from 'node:fs'
import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { guestPod, PLACE, SETTINGS, translate } from '../../../test/support/fixtures/sync.ts'
import { meta } from '../../../test/support/fixtures/workloads.ts'
import type { Pod, PodSpec } from '../../api/builtin/pod.ts'
import { selectorMatches } from '../../base/label-selector.ts'
import { DAEMON_TOLERATIONS } from '../placement/taints.ts'
import { fieldAnnotation } from './downward-api.ts'
import { hostLabels } from './labels.ts'
import { hostName, NAMESPACE_LABEL } from './names.ts'
import { planChanges } from './pod-changes.ts'
import type { SyncPolicy } from './settings.ts'

const main = (fields: object): Partial<PodSpec> => ({ containers: [{ name: 'main', ...fields }] })
const withPolicy = (spec: Partial<PodSpec>, policy: SyncPolicy) =>
  translate(guestPod(spec), { settings: { ...SETTINGS, policy } })
const envOf = ({ pod }: ReturnType<typeof translate>) =>
  Object.fromEntries(
    (pod.spec as PodSpec).containers[0]!.env!.map(({ name, value, valueFrom }) => [name, value ?? valueFrom]),
  )

describe('what a guest must never reach', () => {
  test.each([
    ['spec.hostNetwork', { hostNetwork: true }],
    ['spec.hostPID', { hostPID: true }],
    ['spec.hostIPC', { hostIPC: true }],
    ['spec.volumes[0].hostPath', { volumes: [{ name: 'v', hostPath: { path: '/' } }] }],
    ['spec.volumes[0].nfs', { volumes: [{ name: 'v', nfs: { path: '/', server: 'files' } }] }],
    ['spec.volumes[0].csi', { volumes: [{ name: 'v', csi: { driver: 'any' } }] }],
    ['spec.runtimeClassName', { runtimeClassName: 'other' }],
    ['spec.resourceClaims', { resourceClaims: [{ name: 'gpu' }] }],
    ['spec.securityContext.sysctls[0].name', { securityContext: { sysctls: [{ name: 'kernel.msgmax', value: '1' }] } }],
    ['spec.securityContext.seccompProfile.type', { securityContext: { seccompProfile: { type: 'Unconfined' } } }],
    ['spec.containers[0].securityContext.privileged', main({ securityContext: { privileged: true } })],
    [
      'spec.containers[0].securityContext.capabilities.add',
      main({ securityContext: { capabilities: { add: ['SYS_ADMIN'] } } }),
    ],
    [
      'spec.containers[0].livenessProbe.httpGet.host',
      main({ livenessProbe: { httpGet: { host: 'example.com', port: 80 } } }),
    ],
  ])('%s is refused by name', (field, spec) => {
    expect(translate(guestPod(spec)).refused).toEqual([expect.stringContaining(`${field} (`)])
  })

  test('the harmless values of those fields pass without a word', () => {
    const securityContext = { privileged: false, capabilities: { add: ['NET_BIND_SERVICE'], drop: ['ALL'] } }
    const spec = { hostNetwork: false, schedulerName: 'default-scheduler', priority: 0, ...main({ securityContext }) }
    expect(translate(guestPod(spec))).toMatchObject({ refused: [], dropped: [] })
  })

  test('a host port, a priority, a scheduler and a field of a later Kubernetes are left out and named', () => {
    const ports = [{ name: 'http', containerPort: 80, hostPort: 80 }]
    const spec = {
      priorityClassName: 'system-node-critical',
      schedulerName: 'own',
      ...main({ ports, securityContext: { later: 1 } }),
    }
    const { pod, dropped } = withPolicy(spec, { priorityClassName: 'guests' })
    expect(dropped.sort()).toEqual([
      'spec.containers[0].ports[0].hostPort',
      'spec.containers[0].securityContext.later',
      'spec.priorityClassName',
      'spec.schedulerName',
    ])
    expect(pod.spec.containers[0]?.ports).toEqual([{ name: 'http', containerPort: 80 }])
    expect(pod.spec.priorityClassName).toBe('guests')
  })

  test("a pod tolerates only outages and the pool's taints, and not a cordon", () => {
    const outage = {
      key: 'node.kubernetes.io/unreachable',
      operator: 'Exists',
      effect: 'NoExecute',
      tolerationSeconds: 5,
    }
    const pools = { key: 'guests', operator: 'Exists' }
    const tolerations = [
      { operator: 'Exists' },
      { key: 'node.kubernetes.io/unschedulable', operator: 'Exists' },
      outage,
    ]
    const policy = { tolerations: [pools], nodeSelector: { role: 'guests' } }
    const { pod, dropped } = withPolicy({ tolerations, nodeSelector: { role: 'infra', disk: 'ssd' } }, policy)
    expect(pod.spec).toMatchObject({ tolerations: [outage, pools], nodeSelector: { role: 'guests', disk: 'ssd' } })
    expect(dropped).toEqual(['spec.nodeSelector.role', 'spec.tolerations[0]', 'spec.tolerations[1]'])
  })

  test("a daemon loses the tolerations that its controller adds in silence, and its user's with a warning", () => {
    const ownerReferences = [
      { apiVersion: 'apps/v1', kind: 'DaemonSet', name: 'agent', uid: 'agent', controller: true },
    ]
    const { pod, dropped } = translate(
      guestPod({ tolerations: [{ key: 'gpu' }, ...DAEMON_TOLERATIONS] }, { ownerReferences }),
    )
    expect(dropped).toEqual(['spec.tolerations[0]'])
    expect(JSON.stringify(pod.spec)).not.toContain('NoSchedule')
  })

  test('a node name becomes an affinity, so that it cannot pass by the scheduler', () => {
    const { spec } = translate(guestPod({ nodeName: 'n1' })).pod
    expect(spec.nodeName).toBeUndefined()
    expect(spec.affinity?.nodeAffinity?.requiredDuringSchedulingIgnoredDuringExecution?.nodeSelectorTerms).toEqual([
      { matchFields: [{ key: 'metadata.name', operator: 'In', values: ['n1'] }] },
    ])
  })

  test("a pool can keep pods from using private images in a node's cache", () => {
    const spec = { ...main({ imagePullPolicy: 'Never' }), volumes: [{ name: 'v', image: { reference: 'private' } }] }
    expect(withPolicy(spec, { alwaysPullImages: true }).pod.spec).toMatchObject({
      containers: [{ imagePullPolicy: 'Always' }],
      volumes: [{ image: { pullPolicy: 'Always' } }],
    })
  })

  test('no pod of the whole schema yields a forbidden field, or a name that is not its own', async () => {
    const forbidden = [
      /^\.(hostNetwork|hostPID|hostIPC|nodeName|schedulerName|serviceAccount(Name)?|priority\w*|runtimeClassName)=/,
      /^\.(overhead|resourceClaims|ephemeralContainers|tolerations|subdomain)\./,
      /^\.(automountServiceAccountToken|enableServiceLinks)=true/,
      /^\.volumes\.(?!name=|(emptyDir|configMap|secret|downwardAPI|projected|persistentVolumeClaim|image)\.)/,
      /\.(serviceAccountToken|clusterTrustBundle|podCertificate|namespaces|namespaceSelector|claims)[.=]/,
      /\.(privileged|hostProcess|hostPort|hostIP|host|procMount|mountPropagation|add|user|role|gmsa\w+)=/,
      /(Profile\.type|seLinuxOptions\.type|sysctls\.name)=/,
      /(configMap(Key)?Ref\.name|secret(Key)?Ref\.name|configMap\.name|secret\.name|secretName|claimName|imagePullSecrets\.name)=(?!.*-[0-9a-f]{12}$)/,
      /labelSelector\.(matchLabels|matchExpressions\.key=(?!(guest|vkobe)\.kobe\.kunobi\.ninja\/))/,
    ]
    const seen = new Set<RegExp>()
    const property = fc.property(arbitraryOf({ $ref: 'PodSpec' }), (spec) => {
      const given = leavesOf(spec)
      for (const pattern of forbidden) if (given.some((leaf) => pattern.test(leaf))) seen.add(pattern)
      const leaves = leavesOf(translate(guestPod(spec as PodSpec)).pod.spec)
      expect(leaves.filter((leaf) => forbidden.some((pattern) => pattern.test(leaf)))).toEqual([])
    })
    await fc.assert(property, { numRuns: 80, seed: 7 })
    expect(seen.size).toBe(forbidden.length)
  })
})

interface Schema {
  readonly $ref?: string
  readonly allOf?: Schema[]
  readonly type?: string
  readonly items?: Schema
  readonly properties?: Record<string, Schema>
  readonly required?: string[]
}

const SCHEMAS: Record<string, Schema> = JSON.parse(
  readFileSync(
    new URL('../../embedded-kubernetes/control-plane/generated/schemas/io.k8s.api.core.v1.json', import.meta.url),
    'utf8',
  ),
)
const STRINGS: Schema = { type: 'array', items: { type: 'string' } }
SCHEMAS['LabelSelector'] = {
  properties: {
    matchLabels: { type: 'object' },
    matchExpressions: { type: 'array', items: { properties: { key: {}, values: STRINGS }, required: ['key'] } },
  },
}

/** Every text is one that the fields which are checked do not allow. */
function arbitraryOf({ $ref, allOf, type, items, properties, required }: Schema): fc.Arbitrary<unknown> {
  if (allOf) return arbitraryOf(allOf[0]!)
  if ($ref) return arbitraryOf(SCHEMAS[$ref.split(/[./]/).at(-1)!] ?? {})
  if (items) return fc.array(arbitraryOf(items), { minLength: 1, maxLength: 2 })
  if (properties) {
    const fields = Object.entries(properties).map(([name, schema]) => [name, arbitraryOf(schema)])
    return fc.record<Record<string, unknown>, string>(Object.fromEntries(fields), { requiredKeys: required ?? [] })
  }
  if (type === 'object') return fc.constant({ key: 'value' })
  if (type === 'boolean') return fc.constant(true)
  return type === 'integer' ? fc.constant(1) : fc.constantFrom('Unconfined', 'SYS_ADMIN', 'constructor')
}

function leavesOf(value: unknown, path = ''): string[] {
  if (Array.isArray(value)) return value.flatMap((item) => leavesOf(item, path))
  if (typeof value !== 'object' || value === null) return [`${path}=${value}`]
  return Object.entries(value).flatMap(([key, field]) => leavesOf(field, `${path}.${key}`))
}

describe('names and metadata', () => {
  test('names that are cut stay valid, and never collide', () => {
    const long = `${'a'.repeat(49)}-${'b'.repeat(200)}`
    const names = [
      hostName('a-b', 'c'),
      hostName('a', 'b-c'),
      hostName('a', 'b.c'),
      hostName('a', '1'),
      hostName('a', long),
      hostName('a', `${long}c`),
    ]
    expect(new Set(names).size).toBe(names.length)
    for (const name of names) expect(name).toMatch(/^[a-z](?!.*--)[a-z0-9-]{1,62}$/)
    expect(translate(guestPod({}, { name: `${'a'.repeat(62)}-0` })).pod.spec.hostname).toBe('a'.repeat(62))
  })

  test("no label, annotation or finalizer of the guest's reaches the host as it is, and a drain finds an owner", () => {
    const labels = {
      'sidecar.istio.io/inject': 'true',
      [NAMESPACE_LABEL]: 'other',
      [`example.com/${'k'.repeat(63)}`]: 'v',
    }
    const { metadata } = translate(
      guestPod({}, { labels, annotations: { 'k8s.v1.cni.cncf.io/networks': 'x' }, finalizers: ['a/b'] }),
    ).pod
    for (const key of Object.keys({ ...metadata.labels, ...metadata.annotations })) {
      expect(key).toMatch(/^(guest|vkobe)\.kobe\.kunobi\.ninja\/[a-z0-9-]{1,63}$/)
    }
    expect(metadata).toMatchObject({ labels: { [NAMESPACE_LABEL]: 'default' }, ownerReferences: [PLACE.owner] })
    expect(metadata.finalizers).toBeUndefined()
  })

  test.each([
    [{}, ['default']],
    [{ namespaces: ['b'] }, ['b']],
    [{ namespaceSelector: {} }, ['default', 'a', 'b']],
    [{ namespaceSelector: { matchLabels: { team: 'a' } } }, ['a']],
    [{ namespaceSelector: { matchLabels: { team: 'none' } } }, []],
  ])('an affinity with %j selects pods in %j', (scope, expected) => {
    const term = { topologyKey: 'zone', labelSelector: { matchLabels: { app: 'db' } }, ...scope }
    const guest = guestPod({ affinity: { podAffinity: { requiredDuringSchedulingIgnoredDuringExecution: [term] } } })
    const namespaces = () => ['a', 'b'].map((name) => ({ metadata: meta(name, { labels: { team: name } }) }))
    const { podAffinity } = translate(guest, { namespaces }).pod.spec.affinity!
    const { labelSelector } = podAffinity!.requiredDuringSchedulingIgnoredDuringExecution![0]!
    const selected = (app: string) =>
      ['default', 'a', 'b'].filter((one) => selectorMatches(labelSelector, hostLabels(one, { app })))
    expect([selected('db'), selected('web')]).toEqual([expected, []])
  })

  test('a spread constraint counts only the pods with the same values of its keys', () => {
    const constraint = { maxSkew: 1, topologyKey: 'zone', whenUnsatisfiable: 'DoNotSchedule', labelSelector: {} }
    const guest = guestPod(
      { topologySpreadConstraints: [{ ...constraint, matchLabelKeys: ['hash'] }] },
      { labels: { hash: 'a' } },
    )
    const { labelSelector } = translate(guest).pod.spec.topologySpreadConstraints![0]!
    expect(['a', 'b'].map((hash) => selectorMatches(labelSelector, hostLabels('default', { hash })))).toEqual([
      true,
      false,
    ])
  })
})

describe('what a container sees', () => {
  const redis = { metadata: meta('redis'), spec: { clusterIP: '10.96.0.9', ports: [{ port: 6379 }] } }

  test("the variables of the guest's API override those of the host's, even without service links", () => {
    expect(envOf(translate(guestPod({ enableServiceLinks: false }), { services: [redis] }))).toEqual({
      KUBERNETES_PORT: 'tcp://10.96.0.7:443',
      KUBERNETES_PORT_443_TCP: 'tcp://10.96.0.7:443',
      KUBERNETES_PORT_443_TCP_ADDR: '10.96.0.7',
      KUBERNETES_PORT_443_TCP_PORT: '443',
      KUBERNETES_PORT_443_TCP_PROTO: 'tcp',
      KUBERNETES_SERVICE_HOST: '10.96.0.7',
      KUBERNETES_SERVICE_PORT: '443',
      KUBERNETES_SERVICE_PORT_HTTPS: '443',
    })
  })

  test('a service link does not hide a variable from a ConfigMap', () => {
    const configMaps = new Map([['env', { guest: { metadata: meta('env'), data: { PORT: '1' } }, host: undefined }]])
    const guest = guestPod(main({ envFrom: [{ prefix: 'REDIS_', configMapRef: { name: 'env' } }] }))
    const env = envOf(translate(guest, { services: [redis], configMaps }))
    expect([env['REDIS_SERVICE_HOST'], env['REDIS_PORT']]).toEqual(['10.96.0.9', undefined])
  })

  test("the downward API gives the guest's values, which are not expanded", () => {
    const paths = ['metadata.name', 'metadata.namespace', "metadata.annotations['a']", 'status.podIP']
    const env = paths.map((fieldPath, index) => ({ name: `V${index}`, valueFrom: { fieldRef: { fieldPath } } }))
    const volumes = [{ name: 'v', downwardAPI: { items: [{ path: 'l', fieldRef: { fieldPath: 'metadata.labels' } }] } }]
    const built = translate(
      guestPod({ ...main({ env }), volumes }, { annotations: { a: '$(X)' }, labels: { b: '2', a: '1' } }),
    )
    expect(envOf(built)).toMatchObject({
      V0: 'web',
      V1: 'default',
      V2: { fieldRef: { fieldPath: `metadata.annotations['${fieldAnnotation(paths[2]!)}']` } },
      V3: { fieldRef: { fieldPath: 'status.podIP' } },
    })
    expect(built.pod.metadata.annotations).toMatchObject({
      [fieldAnnotation(paths[2]!)]: '$(X)',
      [fieldAnnotation('metadata.labels')]: 'a="1"\nb="2"',
    })
  })

  test('a variable follows an annotation that is set after the pod was created', () => {
    const fieldPath = "metadata.annotations['a']"
    const spec = main({ env: [{ name: 'A', valueFrom: { fieldRef: { fieldPath } } }] })
    const host = translate(guestPod(spec)).pod as Pod
    expect(planChanges(guestPod(spec, { annotations: { a: 'later' } }), host)).toMatchObject([
      { metadata: { annotations: { [fieldAnnotation(fieldPath)]: 'later' } } },
    ])
  })

  test("names resolve in the guest's DNS, with the pod's own options", () => {
    const dnsConfig = { searches: ['corp.example'], options: [{ name: 'ndots', value: '2' }] }
    expect(translate(guestPod({ dnsPolicy: 'ClusterFirst', dnsConfig })).pod.spec).toMatchObject({
      dnsPolicy: 'None',
      dnsConfig: {
        nameservers: [SETTINGS.dnsIp],
        searches: ['default.svc.cluster.local', 'svc.cluster.local', 'cluster.local', 'corp.example'],
        options: dnsConfig.options,
      },
    })
    expect(translate(guestPod({ dnsPolicy: 'Default' })).pod.spec).toMatchObject({
      hostAliases: [{ ip: SETTINGS.apiIp }],
    })
  })

  test('no container is added, and pull secrets and ephemeral claims get their host names', () => {
    const spec = {
      imagePullSecrets: [{ name: 'pull' }],
      volumes: [{ name: 'tmp', ephemeral: { volumeClaimTemplate: { spec: {} } } }],
    }
    expect(translate(guestPod(spec)).pod.spec).toMatchObject({
      containers: [{ name: 'main' }],
      initContainers: [],
      imagePullSecrets: [{ name: hostName('default', 'pull') }],
      volumes: [{ name: 'tmp', persistentVolumeClaim: { claimName: hostName('default', 'web-tmp') } }],
    })
  })
})
