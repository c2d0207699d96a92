/** The building blocks of heavy requests. */

export interface HeavyRequest {
  readonly name: string
  readonly method: 'GET' | 'POST' | 'PUT' | 'PATCH' | 'DELETE'
  readonly path: string
  /** The headers, including `content-type`, which defaults to `application/json`. */
  readonly headers?: Readonly<Record<string, string>>
  /** The body is built only when it is sent, because some are several megabytes. */
  readonly makeBody?: () => string | Buffer
  /** The objects that must exist first. */
  readonly needs?: Preparation
  /** The expected status of a request that must be refused. If unset, the request must succeed. */
  readonly refused?: number
  /** The server keeps working after it responds, until the object at `path` is gone. */
  readonly cascades?: true
}

/** Setup requests. They are sent once and in order, however many heavy requests need them, and each must return 2xx. */
export type Preparation = () => Iterable<HeavyRequest>

const NAMESPACE = '/api/v1/namespaces/default'
export const CONFIG_MAPS = `${NAMESPACE}/configmaps`
export const CRDS = '/apis/apiextensions.k8s.io/v1/customresourcedefinitions'
export const HOLDERS = '/apis/heavy.example.com/v1/namespaces/default/holders'
export const DEPLOYMENTS = '/apis/apps/v1/namespaces/default/deployments'

export const YAML = { 'content-type': 'application/yaml' }
export const JSON_PATCH = { 'content-type': 'application/json-patch+json' }
export const MERGE_PATCH = { 'content-type': 'application/merge-patch+json' }
export const STRATEGIC_PATCH = { 'content-type': 'application/strategic-merge-patch+json' }
export const APPLY = { 'content-type': 'application/apply-patch+yaml' }
export const TABLE = { accept: 'application/json;as=Table;v=v1;g=meta.k8s.io,application/json' }

export const times = <T>(count: number, make: (index: number) => T): T[] =>
  Array.from({ length: count }, (_, i) => make(i))
export const fields = (count: number, make: (index: number) => readonly [string, unknown]): object =>
  Object.fromEntries(times(count, make))

export function configMap(name: string, more: object = {}, metadata: object = {}): object {
  return { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name, ...metadata }, ...more }
}

export const json = (value: () => unknown) => ({ makeBody: () => JSON.stringify(value()) })
export const create = (name: string, path: string, value: () => unknown): HeavyRequest => ({
  name,
  method: 'POST',
  path,
  ...json(value),
})

/** A ConfigMap as `kubectl create` of a Go client sends it. */
export function protobufConfigMap(name: string, keys: number): Buffer {
  const field = (number: number, content: Buffer): Buffer =>
    Buffer.concat([Buffer.from([number * 8 + 2, ...varint(content.length)]), content])
  const text = (number: number, value: string): Buffer => field(number, Buffer.from(value))
  const data = times(keys, (i) => field(2, Buffer.concat([text(1, `key-${i}`), text(2, 'value')])))
  const raw = Buffer.concat([field(1, text(1, name)), ...data])
  const type = Buffer.concat([text(1, 'v1'), text(2, 'ConfigMap')])
  return Buffer.concat([Buffer.from('k8s\0'), field(1, type), field(2, raw)])
}

function varint(value: number): number[] {
  return value < 128 ? [value] : [(value % 128) + 128, ...varint(Math.floor(value / 128))]
}

export function deployment(name: string, variables: number, value: string): object {
  const env = times(variables, (i) => ({ name: `VARIABLE_${i}`, value }))
  const template = { metadata: { labels: { app: name } }, spec: { containers: [{ name: 'main', image: 'main', env }] } }
  return {
    apiVersion: 'apps/v1',
    kind: 'Deployment',
    metadata: { name },
    spec: { replicas: 0, selector: { matchLabels: { app: name } }, template },
  }
}

export function holder(name: string, spec: object): object {
  return { apiVersion: 'heavy.example.com/v1', kind: 'Holder', metadata: { name }, spec }
}

/** A kind with everything that costs time per item: maps, sets, rules, patterns. */
export function holderDefinition(group = 'heavy.example.com'): object {
  const port = {
    type: 'object',
    required: ['name'],
    properties: { name: { type: 'string', maxLength: 40 }, port: { type: 'integer' } },
  }
  const texts = { type: 'array', items: { type: 'string', pattern: '^(a+)+$' } }
  const properties = {
    free: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true },
    texts,
    numbers: {
      type: 'array',
      maxItems: 1000,
      items: { type: 'integer' },
      'x-kubernetes-validations': [{ rule: 'self.all(a, self.exists_one(b, a == b))' }],
    },
    names: { type: 'array', 'x-kubernetes-list-type': 'set', items: { type: 'string' } },
    ports: {
      type: 'array',
      maxItems: 20_000,
      'x-kubernetes-list-type': 'map',
      'x-kubernetes-list-map-keys': ['name'],
      'x-kubernetes-validations': [{ rule: 'self.all(p, p.port > 0)' }],
      items: port,
    },
  }
  const schema = { type: 'object', properties: { spec: { type: 'object', properties } } }
  const names = { plural: 'holders', singular: 'holder', kind: 'Holder', listKind: 'HolderList' }
  const versions = [{ name: 'v1', served: true, storage: true, schema: { openAPIV3Schema: schema } }]
  return {
    apiVersion: 'apiextensions.k8s.io/v1',
    kind: 'CustomResourceDefinition',
    metadata: { name: `holders.${group}` },
    spec: { group, scope: 'Namespaced', names, versions },
  }
}
