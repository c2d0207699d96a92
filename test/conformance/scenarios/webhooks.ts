/** Admission and conversion webhooks. Each webhook selects only the namespace of its scenario, and most only objects with their label. */
import {
  configuration,
  MUTATING,
  machinesCrd,
  rule,
  VALIDATING,
  webhookAt,
} from '../../support/fakes/admission-server.ts'
import {
  applyPatch,
  close,
  del,
  dropReviews,
  get,
  mergePatch,
  open,
  post,
  put,
  reviews,
  type Scenario,
  type Step,
} from '../scenario.ts'

const SERVER = { url: '{hook}', caBundle: '{ca}' }
const CORE = '/api/v1/namespaces/{ns}'
const MAPS = `${CORE}/configmaps`
const HERE = { namespaceSelector: { matchLabels: { 'kubernetes.io/metadata.name': '{ns}' } } }

const hook = (path: string, fields: object = {}) => webhookAt(SERVER, path, { ...HERE, ...fields })
const hookFor = (label: string, path: string, fields: object = {}) =>
  hook(path, { name: `${label}.example.com`, objectSelector: { matchLabels: { case: label } }, ...fields })

const map = (label: string, metadata: object = { name: label }) => ({
  apiVersion: 'v1',
  kind: 'ConfigMap',
  metadata: { labels: { case: label }, ...metadata },
  data: { a: 'b' },
})

/** Only the real server's test user has a UID. */
const ADMISSION_REVIEWS = reviews(({ path, review }) => {
  delete review.request.userInfo?.uid
  return review.kind === 'AdmissionReview' ? { path, review } : undefined
})

/** A port is a number, so its variable must lose its quotes. */
const withPorts = (body: object): string => JSON.stringify(body).replaceAll('"{port}"', '{port}')

/** Stores the webhooks, and waits until the real server calls them. */
function install(type: 'Mutating' | 'Validating', webhooks: readonly object[]): Step[] {
  return [
    post(
      type === 'Mutating' ? MUTATING : VALIDATING,
      withPorts(configuration(type, '{ns}', [hookFor(type.toLowerCase(), 'deny'), ...webhooks])),
      { statusOnly: true },
    ),
    post(`${MAPS}?dryRun=All`, map(type.toLowerCase()), { until: 403 }),
    dropReviews,
  ]
}

function scenario(name: string, steps: readonly Step[], more: Partial<Scenario> = {}): Scenario {
  const cleanUp = [MUTATING, VALIDATING].map((path) => del(`${path}/{ns}`, undefined, { statusOnly: true }))
  return { name, needsWebhook: true, steps: [...steps, ...cleanUp], ...more }
}

const ANSWERS = [
  'deny-bare',
  'deny-reason',
  'deny-details',
  'warn',
  'wrong-uid',
  'no-response',
  'crash',
  'busy',
  'empty',
  'missing',
  'no-patch-type',
]
const OTHERS: Readonly<Record<string, readonly [path: string, fields: object]>> = {
  slow: ['hang', { timeoutSeconds: 1 }],
  ignored: ['crash', { failurePolicy: 'Ignore' }],
  'denied-though-ignored': ['deny', { failurePolicy: 'Ignore' }],
  'as-envtest': ['deny', { clientConfig: { url: '{hook}//deny/', caBundle: '{leaf}' } }],
  untrusted: ['allow', { clientConfig: { url: '{hook}/allow' } }],
  'bad-bundle': ['allow', { clientConfig: { url: '{hook}/allow', caBundle: 'bm9uZQ==' } }],
  closed: ['allow', { clientConfig: { url: 'https://127.0.0.1:{closed}/allow' } }],
  'no-service': ['allow', { clientConfig: { service: { namespace: '{ns}', name: 'absent', path: '/allow' } } }],
  'wrong-name': [
    'allow',
    {
      clientConfig: {
        service: { namespace: '{ns}', name: 'outside', path: '/allow', port: '{port}' },
        caBundle: '{ca}',
      },
    },
  ],
  beta: ['wrong-uid', { admissionReviewVersions: ['v1beta1'] }],
  'condition-false': ['deny', { matchConditions: [{ name: 'a', expression: 'object.data.a == "c"' }] }],
  'condition-true': ['deny', { matchConditions: [{ name: 'a', expression: 'request.operation == "CREATE"' }] }],
  'condition-broken': ['allow', { matchConditions: [{ name: 'a', expression: 'object.data.absent == "c"' }] }],
}

const refusals = scenario('webhook-refusals', [
  post(
    `${CORE}/services`,
    { metadata: { name: 'outside' }, spec: { type: 'ExternalName', externalName: 'localhost' } },
    { statusOnly: true },
  ),
  ...install('Validating', [
    ...ANSWERS.map((path) => hookFor(path, path)),
    ...Object.entries(OTHERS).map(([label, [path, fields]]) => hookFor(label, path, fields)),
  ]),
  ...[...ANSWERS, ...Object.keys(OTHERS)].map((label) => post(MAPS, map(label))),
  get(MAPS),
])

const withPatch = (name: string, ...operations: object[]) =>
  map('patch', { name, annotations: { patch: JSON.stringify(operations) } })

const mutations = scenario(
  'webhook-mutations',
  [
    ...install('Mutating', [
      hookFor('order', 'append/a', { name: 'z.example.com', reinvocationPolicy: 'IfNeeded' }),
      hookFor('order', 'append/b', { name: 'y.example.com' }),
      hookFor('order', 'append/c', { name: 'x.example.com', reinvocationPolicy: 'IfNeeded' }),
      hookFor('alone', 'append/a', { reinvocationPolicy: 'IfNeeded' }),
      hookFor('patch', 'patch', { rules: [rule('configmaps', '*')] }),
      hookFor('late', 'append/late'),
      hookFor('no-patch-type', 'no-patch-type'),
    ]),
    post(MAPS, map('order')),
    post(MAPS, map('alone')),
    post(MAPS, map('no-patch-type')),
    post(MAPS, withPatch('selected', { op: 'add', path: '/metadata/labels/case', value: 'late' })),
    post(MAPS, withPatch('renamed', { op: 'add', path: '/metadata/name', value: 'other' })),
    post(MAPS, withPatch('unknown', { op: 'add', path: '/unknown', value: 1 })),
    post(MAPS, withPatch('invalid', { op: 'add', path: '/data/no key', value: 'x' })),
    post(MAPS, withPatch('mistyped', { op: 'add', path: '/data/a', value: 1 })),
    post(MAPS, withPatch('misplaced', { op: 'add', path: '/absent/a', value: 1 })),
    post(MAPS, withPatch('moved', { op: 'add', path: '/metadata/namespace', value: 'default' })),
    applyPatch(`${MAPS}/applied?fieldManager=one`, withPatch('applied', { op: 'add', path: '/data/c', value: 'd' })),
    mergePatch(`${MAPS}/applied`, { data: { a: 'e', c: 'f' } }),
    del(`${MAPS}/applied`),
  ],
  { showsManagedFields: true },
)

const CONTAINERS = [{ name: 'a', image: 'a:1' }]
const SET = '/apis/apps/v1/namespaces/{ns}/replicasets'
const TEMPLATE = { metadata: { labels: { a: 'b' } }, spec: { containers: CONTAINERS } }
const WATCHED = [
  rule('configmaps', '*'),
  rule('replicasets/scale.apps', 'UPDATE'),
  rule('pods/exec', 'CONNECT'),
  rule('pods/eviction', 'CREATE'),
  rule('pods/binding', 'CREATE'),
]

const requests = scenario('webhook-requests', [
  ...install('Mutating', [
    hook('allow', { rules: WATCHED }),
    hook('double-replicas', { rules: [rule('replicasets/scale.apps', 'UPDATE')] }),
  ]),
  ...install('Validating', [
    hook('allow/validating', { rules: WATCHED }),
    hookFor('kept', 'deny', { rules: [rule('configmaps', 'DELETE')] }),
  ]),
  ...[
    post(`${MAPS}?fieldManager=one&fieldValidation=Strict`, map('a')),
    post(`${MAPS}?dryRun=All`, map('a', { generateName: 'made-' })),
    mergePatch(
      `${MAPS}/a`,
      { data: { a: 'c' } },
      { save: { uid: 'metadata.uid', rv: 'metadata.resourceVersion', time: 'metadata.creationTimestamp' } },
    ),
    put(`${MAPS}/a`, map('a', { name: 'a', uid: '{uid}', resourceVersion: '{rv}', creationTimestamp: '{time}' })),
    del(`${MAPS}/a`, { propagationPolicy: 'Background', dryRun: ['All'] }),
    del(`${MAPS}?labelSelector=case%3Da`, undefined, { statusOnly: true }),
  ].flatMap((step) => [step, ADMISSION_REVIEWS]),
  post(MAPS, map('kept')),
  del(`${MAPS}/kept`),
  del(MAPS),
  post(
    SET,
    { metadata: { name: 'a' }, spec: { selector: { matchLabels: { a: 'b' } }, template: TEMPLATE } },
    { statusOnly: true },
  ),
  post(`${CORE}/serviceaccounts`, { metadata: { name: 'default' } }, { statusOnly: true }),
  post(`${CORE}/pods`, { metadata: { name: 'a' }, spec: { containers: CONTAINERS } }, { statusOnly: true }),
  dropReviews,
  ...[
    mergePatch(`${SET}/a/scale`, { spec: { replicas: 2 } }),
    post(`${CORE}/pods/a/exec?command=ls&command=-l&stdout=true&container=a`, {}, { statusOnly: true }),
    post(`${CORE}/pods/a/binding?dryRun=All`, {
      apiVersion: 'v1',
      kind: 'Binding',
      metadata: { name: 'a' },
      target: { name: 'n' },
    }),
    post(`${CORE}/pods/a/eviction`, { apiVersion: 'policy/v1', kind: 'Eviction', metadata: { name: 'a' } }),
  ].flatMap((step) => [step, ADMISSION_REVIEWS]),
])

const GROUP = 'converted.example.com'
const [OLD, NEW] = ['v1beta1', 'v1beta2'].map((version) => `/apis/${GROUP}/${version}/namespaces/{ns}/machines`) as [
  string,
  string,
]
const machine = (version: string, name: string, spec: object, annotations?: object) => ({
  apiVersion: `${GROUP}/${version}`,
  kind: 'Machine',
  metadata: { name, annotations },
  spec,
})
const CRDS = '/apis/apiextensions.k8s.io/v1/customresourcedefinitions'
const HOST = { host: 'a.example', port: 6443 }

const conversion = scenario('webhook-conversion', [
  post(CRDS, machinesCrd(GROUP, { url: '{hook}/convert', caBundle: '{ca}' }), { statusOnly: true }),
  post(OLD, machine('v1beta1', 'a', HOST), { until: 201, save: { rv: 'metadata.resourceVersion' } }),
  open('new', `${NEW}?watch=1&resourceVersion={rv}`),
  get(`${NEW}/a`),
  post(NEW, machine('v1beta2', 'b', { endpoint: 'b.example:1', replicas: 1 })),
  post(`${NEW}?dryRun=All`, machine('v1beta2', 'c', { endpoint: 'c.example:1' })),
  mergePatch(`${NEW}/a`, { spec: { endpoint: 'd.example:2' } }),
  mergePatch(`${NEW}/b/status`, { status: { replicas: 1 } }),
  mergePatch(`${NEW}/b/scale`, { spec: { replicas: 3 } }),
  get(OLD),
  get(`${NEW}?limit=1`),
  del(`${NEW}/b`),
  close('new', 5),
  applyPatch(`${OLD}/e?fieldManager=old`, machine('v1beta1', 'e', HOST)),
  applyPatch(`${NEW}/e?fieldManager=new`, machine('v1beta2', 'e', { endpoint: 'other:6443' })),
  applyPatch(`${NEW}/e?fieldManager=new`, machine('v1beta2', 'e', { replicas: 2 })),
  ...['refuse', 'lose', 'rename', 'version', 'label'].flatMap((convert) => [
    post(OLD, machine('v1beta1', convert, HOST, { convert }), { statusOnly: true }),
    get(`${NEW}/${convert}`),
    del(`${OLD}/${convert}`, undefined, { statusOnly: true }),
  ]),
  ...install('Mutating', [
    hook('patch', { rules: [{ ...rule(`machines.${GROUP}`, 'CREATE'), apiVersions: ['v1beta2'] }] }),
    hook('deny/exact', {
      matchPolicy: 'Exact',
      rules: [{ ...rule(`machines.${GROUP}`, 'CREATE'), apiVersions: ['v1beta2'] }],
    }),
  ]),
  post(OLD, machine('v1beta1', 'f', HOST, { patch: '[{"op":"replace","path":"/spec/endpoint","value":"patched:3"}]' })),
  ADMISSION_REVIEWS,
  del(`${CRDS}/machines.${GROUP}`, undefined, { statusOnly: true }),
])

export const webhookScenarios: readonly Scenario[] = [refusals, mutations, requests, conversion]
