/** What a pod, its claims and their volumes name or constrain. */
import type { PodSpec, Volume } from '../../../src/api/builtin/pod.ts'
import { type Case, container, HOST_PORT, type Manifest, object, pod, variants, type Workload } from './case.ts'

const HOSTNAME = 'kubernetes.io/hostname'
const REQUIRED = 'requiredDuringSchedulingIgnoredDuringExecution'
const onSystem = (os: string) => ({
  nodeSelectorTerms: [{ matchExpressions: [{ key: 'kubernetes.io/os', operator: 'In', values: [os] }] }],
})
const spec = (fields: Partial<PodSpec>): Workload => ({ spec: fields })
const one = (title: string, correct: Workload, changes: Readonly<Record<string, Workload>>) =>
  variants(title, correct, changes)

const near = (kind: string, app: string, more: object = {}): Workload =>
  spec({
    affinity: { [kind]: { [REQUIRED]: [{ topologyKey: HOSTNAME, labelSelector: { matchLabels: { app } }, ...more }] } },
  })
const inNamespace = (name: string) => ({ namespaceSelector: { matchLabels: { 'kubernetes.io/metadata.name': name } } })
const spread = (topologyKey: string): Workload =>
  spec({
    topologySpreadConstraints: [{ topologyKey, maxSkew: 1, whenUnsatisfiable: 'DoNotSchedule', labelSelector: {} }],
  })
const hostPort = { containers: [container('main', { ports: [{ containerPort: 80, hostPort: HOST_PORT }] })] }
const resources = (fields: object) => ({ containers: [container('main', { resources: fields })] })
const mounting = (volume: Omit<Volume, 'name'>): Partial<PodSpec> => ({
  containers: [container('main', { volumeMounts: [{ name: 'data', mountPath: '/data' }] })],
  volumes: [{ name: 'data', ...volume }],
})
const none = { objects: [] }

const POD_CASES = [
  ...one(
    'serviceAccountName',
    { objects: [object('ServiceAccount', 'robot')], ...spec({ serviceAccountName: 'robot' }) },
    {
      'no object': none,
      'no object, and no token': {
        ...none,
        ...spec({ serviceAccountName: 'robot', automountServiceAccountToken: false }),
      },
    },
  ),
  ...one(
    'priorityClassName',
    { objects: [object('PriorityClass', '$ID', { value: 0 })], ...spec({ priorityClassName: '$ID' }) },
    { 'no object': none },
  ),
  ...one(
    'runtimeClassName',
    { objects: [object('RuntimeClass', '$ID', { handler: 'runc' })], ...spec({ runtimeClassName: '$ID' }) },
    { 'no object': none },
  ),
  ...one('imagePullSecrets', {}, { 'no object': spec({ imagePullSecrets: [{ name: 'registry' }] }) }),
  ...one('volumes', spec(mounting({ emptyDir: {} })), {
    'an unused one without its Secret': spec({ volumes: [{ name: 'data', secret: { secretName: 'absent' } }] }),
    'a removed type': spec(mounting({ glusterfs: { endpoints: 'absent', path: 'data' } })),
    'an unknown CSI driver': spec(mounting({ csi: { driver: 'absent.example.com' } })),
  }),
  ...one('nodeSelector', spec({ nodeSelector: { 'kubernetes.io/os': 'linux' } }), {
    'no node': spec({ nodeSelector: { disk: 'fast' } }),
  }),
  ...one('nodeAffinity', spec({ affinity: { nodeAffinity: { [REQUIRED]: onSystem('linux') } } }), {
    'no node': spec({ affinity: { nodeAffinity: { [REQUIRED]: onSystem('plan9') } } }),
  }),
  ...one('podAffinity', { objects: [pod('other')], ...near('podAffinity', 'other') }, { 'no pod': none }),
  // The real scheduler takes minutes to notice a pod that arrives later in a selected namespace.
  ...one(
    'podAffinity',
    { objects: [pod('other')], ...near('podAffinity', 'other', inNamespace('$ID')) },
    {
      'no namespace': near('podAffinity', 'other', inNamespace('absent')),
    },
  ),
  ...one(
    'podAntiAffinity',
    { objects: [pod('other')], ...near('podAntiAffinity', 'third') },
    { 'a rival': near('podAntiAffinity', 'other') },
  ),
  ...one('topologySpreadConstraints', spread(HOSTNAME), { 'an unknown key': spread('rack') }),
  ...one(
    'hostPort',
    { objects: [pod('other', hostPort)] },
    {
      taken: spec(hostPort),
      'taken, with nodeName': spec({ ...hostPort, nodeName: '$NODE' }),
    },
  ),
  ...one('nodeName', spec({ nodeName: '$NODE' }), {
    'another selector': spec({ nodeName: '$NODE', nodeSelector: { disk: 'fast' } }),
    'too much CPU': spec({ nodeName: '$NODE', ...resources({ requests: { cpu: '500' } }) }),
    'no claim': spec({ nodeName: '$NODE', ...mounting({ persistentVolumeClaim: { claimName: 'absent' } }) }),
  }),
  ...one('os', spec({ os: { name: 'linux' } }), { windows: spec({ os: { name: 'windows' } }) }),
  ...one('setHostnameAsFQDN', spec({ setHostnameAsFQDN: true, subdomain: 'web' }), {
    'too long': spec({ setHostnameAsFQDN: true, subdomain: 'w'.repeat(50) }),
  }),
  ...one('memory', spec(resources({ limits: { memory: '32Mi' } })), {
    'a limit in thousandths': spec(resources({ limits: { memory: '128m' } })),
    'a limit in bytes': spec(resources({ limits: { memory: '128' } })),
    'a limit in bytes, and no token': spec({
      ...resources({ limits: { memory: '128' } }),
      automountServiceAccountToken: false,
    }),
    'too large a request': spec(resources({ requests: { memory: '100Ti' } })),
  }),
]

/** `undefined` leaves the object out. */
interface Storage {
  readonly class: object | undefined
  readonly volume: object | undefined
  readonly claim: object | undefined
  readonly others: readonly Manifest[]
  readonly isEphemeral?: boolean
}

const CLAIMING = mounting({ persistentVolumeClaim: { claimName: 'data' } })

function stored(storage: Storage): Workload {
  const common = { storageClassName: '$ID', accessModes: ['ReadWriteOnce'] }
  const hostPath = { path: '/var/lib/pod-starts/$ID', type: 'DirectoryOrCreate' }
  const volume = { spec: { ...common, capacity: { storage: '1Gi' }, hostPath, ...storage.volume } }
  const claim = { spec: { ...common, resources: { requests: { storage: '1Gi' } }, ...storage.claim } }
  const objects = [
    storage.class && object('StorageClass', '$ID', { provisioner: 'kubernetes.io/no-provisioner', ...storage.class }),
    storage.volume && object('PersistentVolume', '$ID', volume),
    storage.claim && !storage.isEphemeral ? object('PersistentVolumeClaim', 'data', claim) : undefined,
    ...storage.others,
  ].filter((each) => each !== undefined)
  return { objects, spec: storage.isEphemeral ? mounting({ ephemeral: { volumeClaimTemplate: claim } }) : CLAIMING }
}

const STORAGE: Storage = { class: {}, volume: {}, claim: {}, others: [] }
const MISMATCHES: Readonly<Record<string, Partial<Storage>>> = {
  'no volume': { volume: undefined },
  'no class and no volume': { class: undefined, volume: undefined },
  'too small a volume': { claim: { resources: { requests: { storage: '5Gi' } } } },
  'another access mode': { claim: { accessModes: ['ReadWriteMany'] } },
  'another class': { volume: { storageClassName: '$ID-other' } },
  'another attributes class': { claim: { volumeAttributesClassName: 'gold' } },
  'a selector that matches nothing': { claim: { selector: { matchLabels: { disk: 'fast' } } } },
  'a volume for another claim': { volume: { claimRef: { namespace: '$ID', name: 'other' } } },
  'a volume on no node': { volume: { nodeAffinity: { required: onSystem('plan9') } } },
}
const exclusive = { accessModes: ['ReadWriteOncePod'] }

const STORAGE_CASES = [
  ...variants('claim', STORAGE, {
    ...MISMATCHES,
    'no claim': { claim: undefined },
    'no class': { class: undefined },
    shared: { others: [pod('other', CLAIMING)] },
  }),
  ...variants(
    'claim for its first consumer',
    { ...STORAGE, class: { volumeBindingMode: 'WaitForFirstConsumer' } },
    MISMATCHES,
  ),
  ...variants(
    'claim with volumeName',
    { ...STORAGE, claim: { volumeName: '$ID' } },
    {
      'no volume': { volume: undefined },
      'too small a volume': { volume: { capacity: { storage: '1Mi' } } },
      'another class': { volume: { storageClassName: '$ID-other' } },
    },
  ),
  ...variants(
    'ephemeral volume',
    { ...STORAGE, isEphemeral: true },
    {
      'no volume': { volume: undefined },
      'a claim of its name': {
        volume: undefined,
        others: [
          object('PersistentVolumeClaim', 'subject-data', {
            spec: { storageClassName: '', ...exclusive, resources: { requests: { storage: '1Gi' } } },
          }),
        ],
      },
    },
  ),
  ...variants(
    'ReadWriteOncePod',
    { ...STORAGE, volume: exclusive, claim: exclusive },
    { shared: { others: [pod('other', CLAIMING)] } },
  ),
]

export const POD_AND_STORAGE_CASES: readonly Case[] = [
  ...POD_CASES,
  ...STORAGE_CASES.map(({ name, correct, changed }) => ({ name, correct: stored(correct), changed: stored(changed) })),
]

/** These have no case, because their outcome does not follow from the objects. */
export const NOT_JUDGED = {
  'an image that does not exist, or needs a pull Secret': 'the registry',
  'runAsNonRoot without runAsUser': 'the user of the image',
  'a command, a probe or a hook that fails': 'the program in the image',
  'a mount over a file or folder of the other type': 'the files in the image',
  fileKeyRef: 'what an init container writes',
  'a memory limit that is too low but plausible': 'the program in the image',
  'hostPath types, local volumes, seccomp and AppArmor profiles, runtime handlers': 'the machine',
  'privileges, devices, resource claims, huge pages and sysctls': 'the machine',
  'dynamic provisioning, and the data source of a claim': 'the provisioner',
}
