/**
 * Provides the validation schemas of the built-in kinds. The generated tables hold the published OpenAPI schemas, in
 * which `required` and zero defaults describe what Go serializes, not what a client must send. They are adapted as
 * follows:
 * - a required string loses its default `""`, so omitting it is an error;
 * - a required number or boolean with a default becomes optional: a missing one is zero, which the kind's strategy
 *   validates;
 * - an optional field loses its zero default if Go omits it;
 * - in a definition that occurs only in statuses, nothing is required, and the fields that Go always serializes are
 *   defaulted;
 * - bytes are validated as Go decodes them, not by the `byte` format of custom resources.
 */
import { GO_BYTES } from '../schema/formats.ts'
import type { ResolveRef, Schema } from '../schema/schema.ts'
import { generated, resourceTable, splitName } from './tables.ts'

export const REF_PREFIX = '#/components/schemas/'

/** Fields that OpenAPI marks as required, but that kube-apiserver does not require, or reports under another path. */
const NOT_REALLY_REQUIRED: Readonly<Record<string, readonly string[]>> = {
  'io.k8s.api.authentication.v1.TokenRequestSpec': ['audiences'],
  'io.k8s.api.batch.v1.PodFailurePolicy': ['rules'],
  'io.k8s.api.core.v1.ContainerResizePolicy': ['resourceName', 'restartPolicy'],
  'io.k8s.api.core.v1.DownwardAPIVolumeFile': ['path'],
  'io.k8s.api.core.v1.HTTPHeader': ['name', 'value'],
  'io.k8s.api.core.v1.ObjectFieldSelector': ['fieldPath'],
  'io.k8s.api.core.v1.ResourceFieldSelector': ['resource'],
  'io.k8s.api.core.v1.ServiceAccountTokenProjection': ['path'],
  'io.k8s.api.core.v1.Taint': ['key', 'effect'],
  'io.k8s.api.core.v1.Sysctl': ['value'],
  'io.k8s.api.core.v1.LimitRangeSpec': ['limits'],
  'io.k8s.api.rbac.v1.RoleRef': ['apiGroup'],
  'io.k8s.api.storage.v1.CSINodeSpec': ['drivers'],
}

const INT_OR_STRING: Schema = { 'x-kubernetes-int-or-string': true }
/** The schema of a quantity. Clients may send a JSON number, including a fraction, in place of a string. */
const QUANTITY: Schema = { anyOf: [{ type: 'string' }, { type: 'number' }] }

const REPLACED: Readonly<Record<string, Schema>> = {
  'io.k8s.apimachinery.pkg.util.intstr.IntOrString': INT_OR_STRING,
  'io.k8s.apimachinery.pkg.api.resource.Quantity': QUANTITY,
}

/** Returns a definition as Kubernetes publishes it in OpenAPI, or undefined if no definition has that name. */
export function publishedSchema(name: string): Schema | undefined {
  const { file, member } = splitName(name)
  if (!knownFiles().has(file)) return undefined
  return generated<Record<string, Schema>>(`schemas/${file}`)[member]
}

let files: ReadonlySet<string> | undefined

/** Returns the names of the generated schema files. There is one for each Go package that defines a kind or a shared type. */
function knownFiles(): ReadonlySet<string> {
  files ??= new Set([...Object.values(resourceTable().kinds), ...SHARED].map((name) => splitName(name).file))
  return files
}

const SHARED = [
  'io.k8s.apimachinery.pkg.api.resource.Quantity',
  'io.k8s.apimachinery.pkg.apis.meta.v1.ObjectMeta',
  'io.k8s.apimachinery.pkg.runtime.RawExtension',
  'io.k8s.apimachinery.pkg.util.intstr.IntOrString',
]

const adapted = new Map<string, Schema>()

/** Returns the validation schema that a `$ref` of a built-in kind points to. Throws if there is no such definition. */
export const resolveBuiltin: ResolveRef = (ref) => {
  const known = adapted.get(ref)
  if (known !== undefined) return known
  const name = ref.startsWith(REF_PREFIX) ? ref.slice(REF_PREFIX.length) : ref
  const published = publishedSchema(name)
  if (published === undefined) throw new Error(`the built-in schemas have no definition ${name}`)
  const schema = REPLACED[name] ?? adapt(name, published)
  adapted.set(ref, schema)
  return schema
}

let statusOnly: ReadonlySet<string> | undefined

function adapt(name: string, published: Schema): Schema {
  statusOnly ??= new Set(resourceTable().statusOnly)
  const { alwaysWritten } = resourceTable()
  const { required = [], properties, ...rest } = published
  if (properties === undefined) return published
  const lenient = statusOnly.has(name)
  const stillRequired = lenient ? [] : required.filter((field) => isRequired(name, field, properties[field]))
  return {
    ...rest,
    properties: Object.fromEntries(
      Object.entries(properties).map(([field, schema]) => {
        const isRequired = required.includes(field) && (lenient || schema.default !== '')
        const isWritten = isRequired || alwaysWritten[name]?.includes(field) === true
        return [field, withGoBytes(isZero(schema.default) && !isWritten ? withoutDefault(schema) : schema)]
      }),
    ),
    ...(stillRequired.length > 0 && { required: stillRequired }),
  }
}

const isZero = (value: unknown): boolean => value === '' || value === 0 || value === false

function isRequired(name: string, field: string, schema: Schema | undefined): boolean {
  if (NOT_REALLY_REQUIRED[name]?.includes(field)) return false
  return typeof schema?.default !== 'number' && typeof schema?.default !== 'boolean'
}

function withGoBytes(schema: Schema): Schema {
  const { additionalProperties } = schema
  if (typeof additionalProperties === 'object')
    return { ...schema, additionalProperties: withGoBytes(additionalProperties) }
  return schema.format === 'byte' ? { ...schema, format: GO_BYTES } : schema
}

function withoutDefault({ default: empty, ...schema }: Schema): Schema {
  if (empty === '') emptyTexts.add(schema)
  return schema
}

const emptyTexts = new WeakSet<Schema>()

/** Reports whether an omitted field counts as an empty string when list items are compared by key. */
export function isEmptyTextByDefault(field: Schema): boolean {
  return emptyTexts.has(field)
}
