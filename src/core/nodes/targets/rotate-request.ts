/**
 * Turns a rotate request, from a trigger ConfigMap or the HTTP API, into a NodeOperation that carries the request in an
 * annotation. The request is durable from then on. The rotation controller supersedes the running rotation and stores
 * the image.
 */
import type { Draft, KubeObject } from '../../../api/resource.ts'
import { withNodeOperationDefaults } from '../../../api/v1alpha1/defaults.ts'
import { Annotation, Label, OPERATOR_NAME } from '../../../api/v1alpha1/labels.ts'
import type { ManagedCluster } from '../../../api/v1alpha1/managed-cluster.ts'
import type { NodeOperation, NodeOperationInput } from '../../../api/v1alpha1/node-operation.ts'
import { isRecord } from '../../../base/is-record.ts'
import { omitUndefined } from '../../../base/omit-undefined.ts'
import { parseJson } from '../../../base/parse-json.ts'
import type { RotateRequest, SettingsChanges } from '../state/cluster-insight.ts'

export type OperationOptions = Omit<NodeOperationInput['spec'], 'clusterRef'>

export interface StoredRequest {
  /** When the request was made, in epoch milliseconds. The latest request wins, and creation timestamps are too coarse to decide that. */
  readonly at: number
  readonly image: string | undefined
  /** The groups that get the image. */
  readonly groups: readonly string[]
  /** The trigger ConfigMap that made the request, as `<UID>/<hash of its data>`. */
  readonly trigger?: string | undefined
}

export interface OperationMetadata {
  readonly name: string
  readonly labels?: Readonly<Record<string, string>>
  readonly annotations?: Readonly<Record<string, string>>
}

export const renderOperation = (
  { metadata: { name, namespace = '' } }: ManagedCluster,
  metadata: OperationMetadata,
  options: OperationOptions,
): Draft<NodeOperation> =>
  withNodeOperationDefaults({
    metadata: { ...metadata, namespace, labels: { [Label.managedBy]: OPERATOR_NAME, ...metadata.labels } },
    spec: { ...options, clusterRef: { name } },
  })

export function renderRotation(
  cluster: ManagedCluster,
  metadata: OperationMetadata,
  request: RotateRequest,
  stored: Omit<StoredRequest, 'image'>,
): Draft<NodeOperation> {
  const { image } = request
  const annotations = { ...metadata.annotations, [Annotation.rotateRequest]: JSON.stringify({ ...stored, image }) }
  return renderOperation(
    cluster,
    { ...metadata, annotations },
    { ...optionsOf(request), settingsStored: image === undefined },
  )
}

export function optionsOf(request: RotateRequest): OperationOptions {
  const { maxUnavailable, maxSurge, drainTimeout, cordonAllOld, allowLastWorker, createdBefore, selector } = request
  return omitUndefined<OperationOptions>({
    type: 'Rollout',
    strategy: 'Replace',
    maxUnavailable,
    maxSurge,
    drainTimeout,
    cordonAllOld,
    allowLastWorker,
    createdBefore,
    selector,
    groups: request.groups?.slice(),
    orderBy: request.orderBy,
    overrides: request.overrides,
  })
}

export const imageChanges = ({ image, groups }: Pick<StoredRequest, 'image' | 'groups'>): SettingsChanges =>
  image === undefined ? {} : Object.fromEntries(groups.map((group) => [group, { image }]))

export function storedRequest(operation: NodeOperation): StoredRequest | undefined {
  const { at, image, groups, trigger } = jsonAnnotation(operation, Annotation.rotateRequest)
  if (typeof at !== 'number' || !Array.isArray(groups)) return undefined
  const text = (value: unknown) => (typeof value === 'string' ? value : undefined)
  return { at, image: text(image), groups: groups.map(String), trigger: text(trigger) }
}

export interface RequestedRotation {
  readonly operation: NodeOperation
  readonly request: StoredRequest
}

/** Returns the operations that carry a rotate request, newest request first. */
export const requestedRotations = (operations: readonly NodeOperation[]): RequestedRotation[] =>
  operations
    .flatMap((operation) => {
      const request = storedRequest(operation)
      return request === undefined ? [] : { operation, request }
    })
    .sort((a, b) => b.request.at - a.request.at || (a.operation.metadata.name < b.operation.metadata.name ? -1 : 1))

/** Parses an annotation as a JSON object. The result is empty if the annotation is absent or is not a JSON object. */
export function jsonAnnotation({ metadata }: KubeObject, key: string): Readonly<Record<string, unknown>> {
  const value = parseJson(metadata.annotations?.[key] ?? '{}')
  return isRecord(value) ? value : {}
}
