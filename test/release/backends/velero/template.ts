/** What the pools of the suite install. */
import { testKubernetes } from '../../../../scripts/assets/kubernetes.ts'
import { KOBE_IMAGE } from '../../../../scripts/image/checkout-image.ts'
import { bootstrapCommand } from '../../../support/fixtures/bootstrap-script.ts'
import { NAMESPACE } from '../../../support/harness/given-cluster.ts'
import { k3sTemplate } from '../../../support/harness/k3s-world.ts'
import { object, VELERO_NAMESPACE } from './world.ts'

const inApp = (name: string, more: object = {}) => ({ name, namespace: 'app', ...more })
const labels = { app: 'web' }
const web = {
  name: 'web',
  image: 'busybox:1.35',
  command: ['sleep', '3600'],
  envFrom: [{ secretRef: { name: 'declared' } }],
}

const APP = [
  object('v1', 'Namespace', { name: 'app' }),
  object('v1', 'Namespace', { name: 'default', labels: { team: 'a' } }),
  object('v1', 'Secret', inApp('declared'), { stringData: { licence: 'the same for all' } }),
  object('v1', 'Secret', inApp('filled')),
  object('v1', 'ServiceAccount', inApp('robot')),
  object('v1', 'ServiceAccount', { name: 'default', namespace: 'default' }, { automountServiceAccountToken: false }),
  object('coordination.k8s.io/v1', 'Lease', inApp('lost')),
  object('v1', 'Secret', inApp('token', { annotations: { 'kubernetes.io/service-account.name': 'robot' } }), {
    type: 'kubernetes.io/service-account-token',
  }),
  object('v1', 'Service', inApp('web'), { spec: { selector: labels, ports: [{ port: 80 }] } }),
  object('v1', 'PersistentVolumeClaim', inApp('data'), {
    spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Mi' } } },
  }),
  object('apps/v1', 'Deployment', inApp('web'), {
    spec: {
      selector: { matchLabels: labels },
      template: { metadata: { labels }, spec: { terminationGracePeriodSeconds: 1, containers: [web] } },
    },
  }),
]

const schema = { openAPIV3Schema: { type: 'object' } }
const WIDGETS = [
  object(
    'apiextensions.k8s.io/v1',
    'CustomResourceDefinition',
    { name: 'widgets.example.com' },
    {
      spec: {
        group: 'example.com',
        scope: 'Namespaced',
        names: { kind: 'Widget', plural: 'widgets' },
        versions: [{ name: 'v1', served: true, storage: true, schema }],
      },
    },
  ),
  object('example.com/v1', 'Widget', inApp('first')),
  // Nothing serves this webhook, so the Widget can be restored only before it.
  object(
    'admissionregistration.k8s.io/v1',
    'ValidatingWebhookConfiguration',
    { name: 'widgets' },
    {
      webhooks: [
        {
          name: 'widgets.example.com',
          admissionReviewVersions: ['v1'],
          sideEffects: 'None',
          clientConfig: { service: inApp('absent') },
          rules: [{ operations: ['CREATE'], apiGroups: ['example.com'], apiVersions: ['v1'], resources: ['widgets'] }],
        },
      ],
    },
  ),
]

const addon = (name: string, objects: readonly object[]) => ({
  name,
  manifest: objects.map((one) => JSON.stringify(one)).join('\n---\n'),
})

/** `seconds` is how long the bootstrap `slow` takes. */
export const addons = (seconds: number): object[] => [
  addon('app', APP),
  addon('widgets', WIDGETS),
  addon('settings', [object('v1', 'ConfigMap', inApp('settings'), { data: { seconds: String(seconds) } })]),
]

const SCRIPTS = {
  // It fails in a member that has got a generated value from the golden member.
  password: `
    await ask('POST', '/app/secrets', { metadata: { name: 'generated' }, stringData: { key: crypto.randomUUID() } })
    if ((await ask('GET', '/app/secrets/filled')).data) throw new Error('the Secret is filled already')
    await ask('PATCH', '/app/secrets/filled', { stringData: { key: crypto.randomUUID() } })`,
  // The test cluster has no provisioner, so it also plays the binding of the claim.
  slow: `
    const { data } = await ask('GET', '/app/configmaps/settings')
    await require('node:timers/promises').setTimeout(data.seconds * 1000)
    await ask('PATCH', '/app/persistentvolumeclaims/data', { spec: { volumeName: 'of-the-golden-member' } })
    await ask('POST', '/app/configmaps', { metadata: { name: 'result' }, data: { run: crypto.randomUUID() } })`,
}

export const BOOTSTRAP_CONFIGS = Object.entries(SCRIPTS).map(([name, script]) =>
  object(
    'kobe.kunobi.ninja/v1alpha1',
    'BootstrapConfig',
    { name, namespace: NAMESPACE },
    {
      spec: { job: { image: KOBE_IMAGE, command: bootstrapCommand(script) } },
    },
  ),
)

/** As `slow` comes later, the golden member runs `password` too, and so has generated Secrets. */
const BOOTSTRAPS = [{ name: 'password', everyMember: true }, { name: 'slow' }]

const SMALL = { requests: { cpu: '50m' } }
/** The suite starts many members, and each controller adds to their start. */
const CONTROLLERS = ['deployment', 'replicaset']

function templateOf(type: string, ofK3s: typeof k3sTemplate): object {
  if (type === 'vkobe')
    return { backend: { type, vkobe: { kcm: { controllers: CONTROLLERS } } }, cluster: { version: testKubernetes() } }
  const { k3s, cluster } = ofK3s()
  return { backend: { type, k3s }, cluster }
}

/** The pool and its storage location are named after the backend. */
export function poolOf(pool: string, size: number, ofK3s = k3sTemplate): object {
  const spec = {
    ...templateOf(pool, ofK3s),
    size,
    resources: SMALL,
    creatingTimeout: '20m',
    upgradePolicy: { minReadyDuringUpgrade: 0, maxSurge: 0 },
    addons: addons(60),
    bootstraps: BOOTSTRAPS,
    readinessGates: [{ type: 'DNSHealthy' }, { type: 'DeploymentReady', namespace: 'app', name: 'web' }],
    snapshot: { enabled: true, veleroNamespace: VELERO_NAMESPACE, storageLocation: pool, goldenPrefix: 'gold' },
  }
  return object('kobe.kunobi.ninja/v1alpha1', 'ClusterPool', { name: pool, namespace: NAMESPACE }, { spec })
}
