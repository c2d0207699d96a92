/** The description of a cluster in a file: a ManagedCluster as `kubectl apply` takes it, only its spec, or what the API takes. */

import { DEFAULT_NAMESPACE } from '../../../api/v1alpha1/labels.ts'
import { API_VERSION } from '../../../api/v1alpha1/resources.ts'
import { omitUndefined } from '../../../base/omit-undefined.ts'
import { MAX_UPLOAD_BYTES } from '../../../base/size-limits.ts'
import type { Input } from '../../../client/api.ts'
import { type FieldPath, mappingAt, type ParsedFile, parseYaml, readUserFile } from '../../../client/user-file.ts'
import type { CommandContext } from '../../define-command.ts'

export type ClusterDescription = Input<'createCluster'>['body']
type Fields = Readonly<Record<string, unknown>>

const TYPE = { kind: 'ManagedCluster', apiVersion: API_VERSION }

/** The API server sets these, so a file from `kubectl get` has them and a new object cannot. */
const SERVER_SET = ['uid', 'resourceVersion', 'generation', 'creationTimestamp', 'managedFields']

/** Refuses what the request cannot carry. The server checks the fields of the spec. */
export async function readDescription(
  { cwd, output }: Pick<CommandContext, 'cwd' | 'output'>,
  path: string,
  cluster: string,
): Promise<Partial<ClusterDescription>> {
  const file = await parseYaml(readUserFile(path, { cwd, maxBytes: MAX_UPLOAD_BYTES }))
  const isObject = 'spec' in file.value
  if (isObject) checkObject(file)
  const specPath = isObject ? ['spec'] : []
  const { connection: _flattened, ...spec } = fieldsAt(file, specPath)
  const metadata = isObject
    ? fieldsAt(file, ['metadata'], ['name', 'namespace', 'labels', 'annotations', ...SERVER_SET])
    : {}
  const { name = spec['name'] ?? cluster, namespace = DEFAULT_NAMESPACE, labels, annotations } = metadata
  if (name !== cluster) output.note(`${path} names the cluster ${String(name)}; it is registered as ${cluster}`)
  if (namespace !== DEFAULT_NAMESPACE)
    output.note(
      `${path} names the namespace ${String(namespace)}; clusters are always registered in the operator's own`,
    )
  const given = omitUndefined<Record<string, unknown>>({
    labels: labels ?? undefined,
    annotations: annotations ?? undefined,
  })
  return { ...spec, ...given, ...connectionOf(file, [...specPath, 'connection']) } as Partial<ClusterDescription>
}

function checkObject(file: ParsedFile): void {
  const fields = fieldsAt(file, [], ['apiVersion', 'kind', 'metadata', 'spec', 'status'])
  for (const [field, wanted] of Object.entries(TYPE)) {
    if ((fields[field] ?? wanted) !== wanted) throw file.mistake([field], `must be ${wanted}`)
  }
}

/** Returns the connection's fields under their names in the request. */
function connectionOf(file: ParsedFile, path: FieldPath): object {
  const { kubeconfigSecretRef, inCluster, endpoints } = fieldsAt(file, path, [
    'kubeconfigSecretRef',
    'inCluster',
    'endpoints',
  ])
  const { name } = fieldsAt(file, [...path, 'kubeconfigSecretRef'], ['name'])
  if (kubeconfigSecretRef !== undefined && name === undefined)
    throw file.mistake([...path, 'kubeconfigSecretRef'], 'needs a name')
  return omitUndefined({ kubeconfigSecret: name, inCluster, endpoints })
}

/** Returns the mapping at `path`, which is empty if the file has none. With `known`, any other field is refused. */
function fieldsAt(file: ParsedFile, path: FieldPath, known?: readonly string[]): Fields {
  const value = mappingAt(file, path)
  const other = known && Object.keys(value).find((key) => !known.includes(key))
  if (other === undefined) return value
  throw file.mistake(
    [...path, other],
    'is not a field that can be registered',
    'correct or remove it, or use kubectl apply',
  )
}
