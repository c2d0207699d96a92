/** Generates the single changes of an object from its schema: each field is removed and changed, and each absent scalar is set. */
import { isRecord } from '../../../src/base/is-record.ts'
import { publishedSchema, REF_PREFIX } from '../../../src/embedded-kubernetes/control-plane/builtin/schemas.ts'
import type { Schema } from '../../../src/embedded-kubernetes/control-plane/schema/schema.ts'
import type { Mutation } from '../manifests/mutations.ts'

/** The schemas list no enums. Without a second valid value, a field that is immutable would be refused for its syntax alone. */
const ENUMS = [
  'ClusterIP NodePort LoadBalancer ExternalName',
  'Cluster Local',
  'IPv4 IPv6',
  'SingleStack PreferDualStack RequireDualStack',
  'TCP UDP',
  'True False',
  'Filesystem Block',
  'ReadWriteOnce ReadWriteMany',
  'Retain Delete',
  'Immediate WaitForFirstConsumer',
  'Persistent Ephemeral',
  'Indexed NonIndexed',
  'Parallel OrderedReady',
  'Always Never',
  'Running Succeeded',
  'Active Terminating',
  'Approved Denied',
  'Complete Failed',
  'NoSchedule NoExecute',
  'In NotIn',
  'Normal Warning',
].map((values) => values.split(' '))

const BY_TYPE: Readonly<Record<string, readonly unknown[]>> = {
  Quantity: ['1', '900Gi'],
  Time: ['2019-01-01T00:00:00Z', '2021-01-01T00:00:00Z'],
  MicroTime: ['2021-01-01T00:00:00.000000Z'],
  IntOrString: [7],
  RawExtension: [{ other: 1 }],
  byte: ['b3RoZXI='],
}

/** The fields of metadata that clients write. Other scenarios cover the rest, and their syntax. */
const METADATA = {
  labels: { other: 'other' },
  annotations: { other: 'other' },
  finalizers: ['example.com/other'],
  ownerReferences: [{ apiVersion: 'v1', kind: 'Node', name: 'other', uid: 'other' }],
}

export function changesOf(reference: Schema, value: unknown, path = ''): Mutation[] {
  const definition = reference.$ref?.slice(REF_PREFIX.length) ?? ''
  const schema = (definition && publishedSchema(definition)) || reference
  const type = definition.split('.').at(-1) || String(schema.format)
  if (type === 'ObjectMeta') return ofMetadata(value, path)
  const others = BY_TYPE[type] ?? otherScalars(schema, value)
  if (others === undefined) return schema.items ? ofList(schema.items, value, path) : ofObject(schema, value, path)
  return others
    .filter((other) => other !== value)
    .map((other) => ({ name: `${path} = ${JSON.stringify(other)}`, value: other }))
}

function otherScalars({ type }: Schema, value: unknown): readonly unknown[] | undefined {
  if (type === 'boolean') return [!value]
  if (type === 'integer') return Number(value) >= 30_000 ? [-1, 30_007] : [-1, 7]
  if (type !== 'string') return undefined
  const text = String(value)
  if (/^(\d+\.){3}\d+$/.test(text)) return ['other', '10.96.0.77']
  if (/^[\d.]+\/\d+$/.test(text)) return ['other', '10.77.0.0/24']
  return ['other', ...(ENUMS.find((values) => values.includes(text)) ?? [])]
}

function ofMetadata(metadata: unknown, path: string): Mutation[] {
  if (!isRecord(metadata)) return []
  return Object.entries(METADATA).flatMap(([key, other]) => [
    { name: `${path}.${key} replaced`, value: { ...metadata, [key]: other } },
    ...(key in metadata ? [{ name: `${path}.${key} removed`, value: { ...metadata, [key]: undefined } }] : []),
  ])
}

function ofList(items: Schema, value: unknown, path: string): Mutation[] {
  const list: unknown[] = Array.isArray(value) && value.length > 0 ? value : [undefined]
  return list.flatMap((item, index) => [
    ...(list.length > 1 ? [{ name: `${path}[${index}] removed`, value: list.toSpliced(index, 1) }] : []),
    ...changesOf(items, item, `${path}[${index}]`).map((change) => ({
      ...change,
      value: list.with(index, change.value),
    })),
  ])
}

function ofObject({ properties, additionalProperties }: Schema, value: unknown, path: string): Mutation[] {
  if (!isRecord(value)) return []
  const entries = isRecord(additionalProperties)
    ? Object.keys(value)
        .sort()
        .map((key) => [key, additionalProperties] as const)
    : []
  return [...Object.entries(properties ?? {}), ...entries].flatMap(([key, schema]) => [
    ...((value[key] ?? undefined) === undefined
      ? []
      : [{ name: `${path}.${key} removed`, value: { ...value, [key]: undefined } }]),
    ...changesOf(schema, value[key], `${path}.${key}`).map((change) => ({
      ...change,
      value: { ...value, [key]: change.value },
    })),
  ])
}
