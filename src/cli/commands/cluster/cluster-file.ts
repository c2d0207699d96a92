/**
 * Reads the `--file` of `kobe cluster create`. The file may hold a whole ManagedCluster, only its spec, or the body of
 * the HTTP API's request.
 */

import { DEFAULT_NAMESPACE } from '../../../api/v1alpha1/labels.ts'
import { API_VERSION } from '../../../api/v1alpha1/resources.ts'
import { omitUndefined } from '../../../base/omit-undefined.ts'
import { MAX_UPLOAD_BYTES } from '../../../base/size-limits.ts'
import type { Input } from '../../../client/api.ts'
import { type FieldPath, mappingAt, type ParsedFile, readUserFile } from '../../../client/user-file.ts'
import { parseYaml } from '../../../client/user-yaml.ts'
import type { CommandContext } from '../../define-command.ts'

export type ClusterDescription = Input<'createCluster'>['body']
type Fields = Readonly<Record<string, unknown>>

const TYPE = { kind: 'ManagedCluster', apiVersion: API_VERSION }

/**
 * The metadata fields that the API server sets. They are accepted and ignored, so that the output of `kubectl get` can
 * be used as the file.
 */
const SERVER_SET = ['uid', 'resourceVersion', 'generation', 'creationTimestamp', 'managedFields']

/**
 * Reads a cluster's description from a file and converts it to the body of a request. Refuses the metadata and
 * connection fields that the request cannot carry; the rest of the spec is validated by the server.
 */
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

/** Converts the fields of `spec.connection` to the top-level fields that the request uses for them. */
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

/**
 * Returns the YAML mapping at `path`, or an empty one if the file has none. If `known` is given, a field that is not
 * listed in it is an error.
 */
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
