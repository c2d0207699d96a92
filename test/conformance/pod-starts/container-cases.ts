/** What a container names or constrains. Each change is made in a main container, an init container and a sidecar. */
import type { Container, PodSpec, Volume } from '../../../src/api/builtin/pod.ts'
import { type Case, container, IMAGE, type Manifest, object, variants, type Workload } from './case.ts'

interface Use {
  readonly objects?: readonly Manifest[]
  readonly fields?: Partial<Container>
  readonly spec?: Partial<PodSpec>
}

const VALUE = btoa('value')
const mounted = (volume: Omit<Volume, 'name'>, mount: object = {}): Use => ({
  fields: { volumeMounts: [{ name: 'files', mountPath: '/files', ...mount }] },
  spec: { volumes: [{ name: 'files', ...volume }] },
})
const name = 'settings'
const items = [{ key: 'colour', path: 'colour' }]
const variable = (valueFrom: object): Use => ({ fields: { env: [{ name: 'COLOUR', valueFrom }] } })

const REFERENCES: readonly [title: string, kind: string, use: (optional: boolean) => Use][] = [
  ['secretKeyRef', 'Secret', (optional) => variable({ secretKeyRef: { name, key: 'colour', optional } })],
  ['configMapKeyRef', 'ConfigMap', (optional) => variable({ configMapKeyRef: { name, key: 'colour', optional } })],
  ['envFrom.secretRef', 'Secret', (optional) => ({ fields: { envFrom: [{ secretRef: { name, optional } }] } })],
  [
    'envFrom.configMapRef',
    'ConfigMap',
    (optional) => ({ fields: { envFrom: [{ configMapRef: { name, optional } }] } }),
  ],
  ['secret volume', 'Secret', (optional) => mounted({ secret: { secretName: name, items, optional } })],
  ['configMap volume', 'ConfigMap', (optional) => mounted({ configMap: { name, items, optional } })],
  [
    'projected secret',
    'Secret',
    (optional) => mounted({ projected: { sources: [{ secret: { name, items, optional } }] } }),
  ],
  [
    'projected configMap',
    'ConfigMap',
    (optional) => mounted({ projected: { sources: [{ configMap: { name, items, optional } }] } }),
  ],
]

const references = REFERENCES.flatMap(([title, kind, use]) => {
  const holding = (field: string, key: string) => ({ objects: [object(kind, name, { [field]: { [key]: VALUE } })] })
  const hasKey = !title.startsWith('envFrom')
  return variants<Use>(
    title,
    { ...use(false), ...holding('data', 'colour') },
    {
      'no object': { objects: [] },
      'no object, optional': { ...use(true), objects: [] },
      ...(hasKey && {
        'no key': holding('data', 'color'),
        'no key, optional': { ...use(true), ...holding('data', 'color') },
      }),
      ...(hasKey && kind === 'ConfigMap' && { 'a binary key': holding('binaryData', 'colour') }),
    },
  )
})

const subPath = (from: object): Use => {
  const { fields, spec = {} } = mounted({ emptyDir: {} }, { subPathExpr: '$(DIR)' })
  return { spec, fields: { ...fields, env: [{ name: 'DIR', ...from }] } }
}
const label = (key: string) => ({ valueFrom: { fieldRef: { fieldPath: `metadata.labels['${key}']` } } })
const limitOf = (containerName: string) => ({ resourceFieldRef: { containerName, resource: 'limits.cpu' } })
const limitFile = (containerName: string) =>
  mounted({ downwardAPI: { items: [{ path: 'cpu', ...limitOf(containerName) }] } })
const image = (text: string): Use => ({ fields: { image: text } })
const user = (securityContext: object): Use => ({ fields: { securityContext } })

const USES = [
  ...references,
  ...variants<Use>('image', image(IMAGE), {
    'an empty tag': image('busybox:'),
    'capital letters': image('localhost/MyApp:1.0'),
    'a plus in the tag': image('busybox:1.0+build'),
    'a scheme': image('https://example.com/busybox'),
    'a short digest': image(`busybox@sha256:${'a'.repeat(40)}`),
    'its full name': image(`docker.io/library/${IMAGE}`),
  }),
  ...variants<Use>('subPathExpr', subPath(label('app')), {
    'an unset variable': subPath({ name: 'FOLDER', value: 'a' }),
    'a missing label': subPath(label('application')),
    'an absolute path': subPath({ value: '/a' }),
  }),
  ...variants<Use>(
    'runAsNonRoot',
    { spec: { securityContext: { runAsNonRoot: true, runAsUser: 1000 } } },
    {
      'root in the container': user({ runAsUser: 0 }),
      'switched off for root': user({ runAsUser: 0, runAsNonRoot: false }),
    },
  ),
  ...variants<Use>('resourceFieldRef', variable(limitOf('tested')), {
    'no such container': variable(limitOf('other')),
  }),
  ...variants<Use>('downwardAPI volume', limitFile('tested'), { 'no such container': limitFile('other') }),
  ...variants<Use>(
    'resources',
    { fields: { resources: { requests: { cpu: '1m' } } } },
    {
      'too much CPU': { fields: { resources: { requests: { cpu: '500' } } } },
      'an unknown resource': { fields: { resources: { limits: { 'example.com/licence': '1' } } } },
      'a request above its limit': { fields: { resources: { requests: { cpu: '2m' }, limits: { cpu: '1m' } } } },
    },
  ),
  ...variants<Use>('volumeMounts', mounted({ emptyDir: {} }), { 'no such volume': { spec: {} } }),
]

const probed = (probe: string, handler: string, port: string): Use => ({
  fields: {
    command: ['httpd', '-f', '-p', '8080', '-h', '/etc'],
    ports: [{ name: 'http', containerPort: 8080 }],
    [probe]: {
      [handler]: { port, ...(handler === 'httpGet' && { path: '/hosts' }) },
      periodSeconds: 2,
      failureThreshold: 100,
    },
  },
})

const PROBES = ['readinessProbe', 'startupProbe', 'livenessProbe'].flatMap((probe) =>
  ['httpGet', 'tcpSocket'].flatMap((handler) =>
    variants(`${probe}.${handler}`, probed(probe, handler, 'http'), {
      'an unknown port': probed(probe, handler, 'web'),
    }),
  ),
)

const PLACES: Readonly<Record<string, (fields: Partial<Container>) => Partial<PodSpec>>> = {
  container: (fields) => ({ containers: [container('tested', fields)] }),
  'init container': (fields) => ({ initContainers: [container('tested', { command: ['true'], ...fields })] }),
  sidecar: (fields) => ({ initContainers: [container('tested', { restartPolicy: 'Always', ...fields })] }),
}

export const CONTAINER_CASES: readonly Case[] = Object.entries(PLACES).flatMap(([place, specOf]) => {
  const placed = ({ objects = [], fields = {}, spec }: Use): Workload => ({
    objects,
    spec: { ...spec, ...specOf(fields) },
  })
  return [...USES, ...(place === 'init container' ? [] : PROBES)].map((use) => ({
    name: `${place}, ${use.name}`,
    correct: placed(use.correct),
    changed: placed(use.changed),
  }))
})
