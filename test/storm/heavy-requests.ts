/**
 * Valid but large requests that any user may send at any time. While the API server handles one, it must keep serving other clients as
 * usual. `npm run storm` measures that, and tests use individual requests.
 */

import {
  APPLY,
  CONFIG_MAPS,
  CRDS,
  configMap,
  create,
  DEPLOYMENTS,
  deployment,
  fields,
  type HeavyRequest,
  HOLDERS,
  holder,
  holderDefinition,
  JSON_PATCH,
  json,
  MERGE_PATCH,
  type Preparation,
  protobufConfigMap,
  STRATEGIC_PATCH,
  TABLE,
  times,
  YAML,
} from './heavy-objects.ts'

const needsHolders: Preparation = () => [create('definition of holders', CRDS, holderDefinition)]
const needsDeployment: Preparation = () => [
  create('a deployment with 10,000 variables', DEPLOYMENTS, () => deployment('patched', 10_000, 'old')),
]
const needsTarget: Preparation = () => [create('a config map to patch', CONFIG_MAPS, () => configMap('patched'))]

/** Creates `count` objects in their own namespace. */
const crowd = (namespace: string, count = 10_000): Preparation =>
  function* () {
    yield create(namespace, '/api/v1/namespaces', () => ({ metadata: { name: namespace } }))
    for (let i = 0; i < count; i += 1) {
      const object = () => configMap(`item-${i}`, { data: { text: 'x'.repeat(200) } }, { labels: { number: `n${i}` } })
      yield create(`${namespace}/item-${i}`, `/api/v1/namespaces/${namespace}/configmaps`, object)
    }
  }
const needsList = crowd('heavy-list')
const needsEnd = crowd('heavy-end')
const DOOMED = 'doomed.example.com'
const needsInstances: Preparation = function* () {
  yield create('a definition to delete', CRDS, () => holderDefinition(DOOMED))
  for (let i = 0; i < 10_000; i += 1) {
    const object = () => ({ ...holder(`item-${i}`, {}), apiVersion: `${DOOMED}/v1` })
    yield create(`holder ${i}`, `/apis/${DOOMED}/v1/namespaces/default/holders`, object)
  }
}
const refused = (status: number, request: HeavyRequest): HeavyRequest => ({ ...request, refused: status })
const LIST = '/api/v1/namespaces/heavy-list/configmaps'

const ports = (count: number): object[] => times(count, (i) => ({ name: `port-${i}`, port: i + 1 }))
const nested = (levels: number, open: string, close: string): string => open.repeat(levels) + close.repeat(levels)

const BODIES: readonly HeavyRequest[] = [
  create('20,000 unknown fields', CONFIG_MAPS, () =>
    configMap(
      'unknown',
      fields(20_000, (i) => [`f${i}`, 1]),
    ),
  ),
  create('180,000 unknown fields', CONFIG_MAPS, () =>
    configMap(
      'more-unknown',
      fields(180_000, (i) => [`f${i}`, 1]),
    ),
  ),
  create('50,000 keys', CONFIG_MAPS, () => configMap('keys', { data: fields(50_000, (i) => [`key-${i}`, 'v']) })),
  {
    name: '50,000 keys as YAML',
    method: 'POST',
    path: CONFIG_MAPS,
    headers: YAML,
    makeBody: () =>
      `apiVersion: v1\nkind: ConfigMap\nmetadata:\n  name: yaml\ndata:\n${times(50_000, (i) => `  key-${i}: v\n`).join('')}`,
  },
  {
    name: '50,000 keys as protobuf',
    method: 'POST',
    path: CONFIG_MAPS,
    headers: { 'content-type': 'application/vnd.kubernetes.protobuf' },
    makeBody: () => protobufConfigMap('protobuf', 50_000),
  },
  {
    name: 'YAML whose aliases multiply',
    refused: 400,
    method: 'POST',
    path: CONFIG_MAPS,
    headers: YAML,
    makeBody: () =>
      `a0: &a0 [x, x]\n${times(40, (i) => `a${i + 1}: &a${i + 1} [${times(9, () => `*a${i}`).join(', ')}]\n`).join('')}`,
  },
  {
    name: 'JSON nested 1,000,000 levels deep',
    refused: 400,
    method: 'POST',
    path: CONFIG_MAPS,
    makeBody: () => `{"kind":"ConfigMap","data":${nested(1_000_000, '[', ']')}}`,
  },
  {
    name: 'JSON that ends in a text of 1,000,000 quotes',
    refused: 400,
    method: 'POST',
    path: CONFIG_MAPS,
    makeBody: () => `{"kind":"${'\\"'.repeat(1_000_000)}`,
  },
  {
    name: '1,000,000 numbers, one of them too long for a double',
    method: 'POST',
    path: CONFIG_MAPS,
    makeBody: () => `{"metadata":{"name":"numbers"},"numbers":[${'1,'.repeat(1_000_000)}9007199254740993]}`,
  },
  {
    name: 'YAML nested 100,000 levels deep',
    refused: 400,
    method: 'POST',
    path: CONFIG_MAPS,
    headers: YAML,
    makeBody: () => `kind: ConfigMap\ndata: ${nested(100_000, '[', ']')}\n`,
  },
  create('one text of 1 MB', CONFIG_MAPS, () => configMap('text', { data: { text: 'x'.repeat(1_000_000) } })),
  refused(
    413,
    create('a body over the limit', CONFIG_MAPS, () => configMap('huge', { data: { text: 'x'.repeat(5_000_000) } })),
  ),
  refused(
    422,
    create('180,000 bad labels', CONFIG_MAPS, () =>
      configMap('labels', {}, { labels: fields(180_000, (i) => [`-${i}`, '-']) }),
    ),
  ),
  create('20,000 finalizers', CONFIG_MAPS, () =>
    configMap('finalizers', {}, { finalizers: times(20_000, (i) => `example.com/f${i}`) }),
  ),
  create('a deployment with 20,000 variables', DEPLOYMENTS, () => deployment('large', 20_000, 'value')),
]

const CUSTOM: readonly HeavyRequest[] = [
  {
    ...create('a rule that exhausts its cost budget', HOLDERS, () =>
      holder('cost', { numbers: times(1000, (i) => i) }),
    ),
    refused: 422,
    needs: needsHolders,
  },
  {
    ...create('a rule over 20,000 items', HOLDERS, () => holder('rules', { ports: ports(20_000) })),
    needs: needsHolders,
  },
  {
    ...create('a set of 100,000 names', HOLDERS, () => holder('set', { names: times(100_000, (i) => `name-${i}`) })),
    needs: needsHolders,
  },
  {
    ...create('60,000 fields that no schema knows', HOLDERS, () =>
      holder('free', { free: fields(60_000, (i) => [`f${i}`, { a: [i] }]) }),
    ),
    needs: needsHolders,
  },
  {
    ...create('a pattern with nested repetition', HOLDERS, () =>
      holder('pattern', { texts: times(200, () => `${'a'.repeat(5000)}!`) }),
    ),
    refused: 422,
    needs: needsHolders,
  },
]

const PATCHES: readonly HeavyRequest[] = [
  {
    name: 'a JSON patch of 10,000 operations',
    method: 'PATCH',
    path: `${CONFIG_MAPS}/patched`,
    headers: JSON_PATCH,
    needs: needsTarget,
    ...json(() => [
      { op: 'add', path: '/data', value: {} },
      ...times(9_999, (i) => ({ op: 'add', path: `/data/key-${i}`, value: 'v' })),
    ]),
  },
  {
    name: 'a merge patch of 50,000 keys',
    method: 'PATCH',
    path: `${CONFIG_MAPS}/patched`,
    headers: MERGE_PATCH,
    needs: needsTarget,
    ...json(() => ({ data: fields(50_000, (i) => [`merged-${i}`, 'v']) })),
  },
  {
    name: 'a strategic merge patch of 10,000 items',
    method: 'PATCH',
    path: `${DEPLOYMENTS}/patched`,
    headers: STRATEGIC_PATCH,
    needs: needsDeployment,
    ...json(() => deployment('patched', 10_000, 'new')),
  },
  {
    name: 'server-side apply of 10,000 items',
    method: 'PATCH',
    path: `${DEPLOYMENTS}/patched?fieldManager=heavy&force=true`,
    headers: APPLY,
    needs: needsDeployment,
    ...json(() => deployment('patched', 10_000, 'applied')),
  },
]

const LISTS: readonly HeavyRequest[] = [
  { name: 'a list of 10,000', method: 'GET', path: LIST, needs: needsList },
  {
    name: 'a packed list of 10,000',
    method: 'GET',
    path: LIST,
    headers: { 'accept-encoding': 'gzip' },
    needs: needsList,
  },
  {
    name: 'a list of 10,000 as YAML',
    method: 'GET',
    path: LIST,
    headers: { accept: 'application/yaml' },
    needs: needsList,
  },
  { name: 'the OpenAPI v2 document', method: 'GET', path: '/openapi/v2' },
  { name: 'a table of 10,000', method: 'GET', path: LIST, headers: TABLE, needs: needsList },
  {
    name: 'a watch that begins with 10,000',
    method: 'GET',
    path: `${LIST}?watch=1&timeoutSeconds=1`,
    needs: needsList,
  },
  {
    name: 'a selector of 1,000 names over 10,000',
    method: 'GET',
    path: `${LIST}?labelSelector=${encodeURIComponent(`number in (${times(1000, (i) => `n${i * 7}`).join()})`)}`,
    needs: needsList,
  },
  {
    name: 'a selector of 1,000 requirements over 10,000',
    method: 'GET',
    path: `${LIST}?labelSelector=${times(1000, (i) => `number!=n${i}`).join()}`,
    needs: needsList,
  },
  {
    name: 'the deletion of 10,000',
    method: 'DELETE',
    path: '/api/v1/namespaces/heavy-end/configmaps',
    needs: needsEnd,
  },
  {
    name: 'the deletion of a namespace with 30,000',
    method: 'DELETE',
    path: '/api/v1/namespaces/heavy-namespace',
    needs: crowd('heavy-namespace', 30_000),
    cascades: true,
  },
  {
    name: 'the deletion of a CRD with 10,000',
    method: 'DELETE',
    path: `${CRDS}/holders.${DOOMED}`,
    needs: needsInstances,
    cascades: true,
  },
]

export const HEAVY_REQUESTS: readonly HeavyRequest[] = [...BODIES, ...CUSTOM, ...PATCHES, ...LISTS]
