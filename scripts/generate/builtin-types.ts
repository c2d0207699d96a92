/** The types of the built-in kinds, from the schemas of the embedded API server. They keep their upstream names. */
import { readFileSync } from 'node:fs'
import type { Generator } from './generated-files.ts'

const FOLDER = 'src/api/builtin/generated'

/** The kinds that get a type, by API group. Whatever they refer to gets one too. */
const KINDS = {
  admissionregistration: [
    'MutatingAdmissionPolicy',
    'MutatingWebhookConfiguration',
    'ValidatingAdmissionPolicy',
    'ValidatingAdmissionPolicyBinding',
  ],
  apps: ['ControllerRevision', 'DaemonSet', 'Deployment', 'ReplicaSet', 'StatefulSet'],
  authentication: ['TokenRequest'],
  batch: ['CronJob', 'Job'],
  certificates: ['CertificateSigningRequest'],
  coordination: ['Lease'],
  core: [
    'ConfigMap',
    'Endpoints',
    'Event',
    'LimitRange',
    'Namespace',
    'Node',
    'PersistentVolume',
    'PersistentVolumeClaim',
    'Pod',
    'ReplicationController',
    'ResourceQuota',
    'Secret',
    'Service',
  ],
  discovery: ['EndpointSlice'],
  networking: ['Ingress', 'NetworkPolicy', 'ServiceCIDR'],
  policy: ['PodDisruptionBudget'],
  rbac: ['Role', 'RoleBinding'],
  storage: ['CSINode', 'StorageClass', 'VolumeAttachment'],
}

/** Two groups have an EndpointPort. */
const RENAMED: Readonly<Record<string, string>> = { 'io.k8s.api.core.v1.EndpointPort': 'SubsetPort' }

/** Definitions and fields whose type is not taken from the schema. */
const GIVEN: Readonly<Record<string, string>> = {
  IntOrString: 'number | string',
  MicroTime: 'string',
  ObjectMeta: 'ObjectMeta',
  Quantity: 'string',
  Time: 'string',
  'ControllerRevision.data': '{ readonly spec?: { readonly template?: PodTemplateSpec } }',
  'StatefulSetSpec.volumeClaimTemplates': 'ReadonlyArray<PersistentVolumeClaimTemplate>',
}

/** The schema calls these optional, but every stored object has them. */
const ALWAYS_SET = [
  /^(DaemonSet|Deployment|Job|Pod|PodDisruptionBudget|ReplicaSet|ReplicationController|StatefulSet)\.spec$/,
  /^(JobTemplateSpec|PodTemplateSpec|PersistentVolume|PersistentVolumeClaim)\.spec$/,
  /^ParamKind\./,
  /^(ReplicaSetSpec|ReplicationControllerSpec)\.template$/,
]

/** The schema requires these only because Go writes their zero values. Other writers of a status leave them out. */
const MAY_BE_ABSENT = [
  /^(DaemonSet|PodDisruptionBudget|ReplicaSet|ReplicationController|StatefulSet)Status\./,
  /^(NodeSystemInfo\.|ContainerStatus\.image)/,
]

/** Go writes null when these are empty, which the schema does not say. */
const NULLABLE = [
  /^(CSINodeSpec\.drivers|Endpoints\.subsets|EndpointSlice\.(endpoints|ports))$/,
  /^Event\.(eventTime|firstTimestamp|lastTimestamp)$/,
  /^LeaseSpec\.(acquireTime|holderIdentity|renewTime)$/,
  /\.lastProbeTime$/,
]

interface Schema {
  readonly $ref?: string
  readonly type?: string
  readonly items?: Schema
  readonly additionalProperties?: Schema
  readonly properties?: Readonly<Record<string, Schema>>
  readonly required?: readonly string[]
  readonly 'x-kubernetes-group-version-kind'?: unknown
}

export const builtinTypes: Generator = {
  name: 'built-in types',
  owns: [FOLDER],
  run() {
    const wanted = new Set(
      Object.entries(KINDS).flatMap(([group, kinds]) => kinds.map((kind) => `io.k8s.api.${group}.v1.${kind}`)),
    )
    // The set grows while it is read.
    const declarations = Array.from(wanted, (id) => declare(id, wanted))
    // TypeScript would merge two interfaces of one name without a word.
    const twice = [...wanted].map(nameOf).find((name, index, all) => all.indexOf(name) !== index)
    if (twice !== undefined) throw new Error(`Two definitions are named ${twice}. Add one of them to RENAMED.`)
    const head = [
      '/** Made by `npm run generate` from the schemas of Kubernetes; change scripts/generate/builtin-types.ts instead. */',
      "import type { KubeObject, ObjectMeta } from '../../resource.ts'\n",
    ]
    return new Map([[`${FOLDER}/types.ts`, [...head, ...declarations.sort()].join('\n')]])
  },
}

const nameOf = (id: string): string => RENAMED[id] ?? id.slice(id.lastIndexOf('.') + 1)

function schemaOf(id: string): Schema {
  const dot = id.lastIndexOf('.')
  const file = new URL(
    `../../src/embedded-kubernetes/control-plane/generated/schemas/${id.slice(0, dot)}.json`,
    import.meta.url,
  )
  return JSON.parse(readFileSync(file, 'utf8'))[id.slice(dot + 1)]
}

function declare(id: string, wanted: Set<string>): string {
  const { properties = {}, required = [], 'x-kubernetes-group-version-kind': isKind } = schemaOf(id)
  const fields = Object.entries(properties)
    .filter(([field]) => !isKind || !['apiVersion', 'kind', 'metadata'].includes(field))
    .map(([field, schema]) => {
      const path = `${nameOf(id)}.${field}`
      const isIn = (patterns: readonly RegExp[]): boolean => patterns.some((pattern) => pattern.test(path))
      const isSet = required.includes(field) ? !isIn([...MAY_BE_ABSENT, ...NULLABLE]) : isIn(ALWAYS_SET)
      const type = GIVEN[path] ?? typeOf(schema, wanted)
      return `  readonly ${field}${isSet ? '' : '?'}: ${type}${isIn(NULLABLE) ? ' | null' : ''}\n`
    })
  return `export interface ${nameOf(id)}${isKind ? ' extends KubeObject' : ''} {\n${fields.join('')}}\n`
}

function typeOf({ $ref, type = 'unknown', items, additionalProperties }: Schema, wanted: Set<string>): string {
  if (items !== undefined) return `ReadonlyArray<${typeOf(items, wanted)}>`
  if (additionalProperties !== undefined) return `Readonly<Record<string, ${typeOf(additionalProperties, wanted)}>>`
  if ($ref === undefined) return type === 'integer' ? 'number' : type
  const id = $ref.slice($ref.lastIndexOf('/') + 1)
  const given = GIVEN[nameOf(id)]
  if (given === undefined) wanted.add(id)
  return given ?? nameOf(id)
}
