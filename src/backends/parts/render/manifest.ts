/**
 * Provides types and helpers for the manifests that a backend applies to the host cluster. Manifests are plain values,
 * and rendering them does no I/O.
 */
import type { DraftObject, ObjectMeta, OwnerReference } from '../../../api/resource.ts'
import type { ClusterTemplate } from '../../../api/v1alpha1/cluster-pool.ts'
import { Label, OPERATOR_NAME } from '../../../api/v1alpha1/labels.ts'
import { omitUndefined } from '../../../base/omit-undefined.ts'

/** A part of a manifest. Properties that are `undefined` are left out of the JSON that is sent. */
export type Block = Readonly<Record<string, unknown>>

export interface Manifest extends DraftObject {
  readonly apiVersion: string
  readonly kind: string
  readonly metadata: ObjectMeta & { name: string }
  readonly spec?: Block
  readonly data?: Readonly<Record<string, string>>
  readonly [field: string]: unknown
}

/** The member whose manifests are rendered, and the namespace for its objects. */
export interface RenderTarget {
  /** The name of the ClusterInstance. */
  readonly name: string
  readonly namespace: string
  /** The UID of the ClusterInstance. */
  readonly uid?: string
  /** The owner of the rendered objects, which lets the garbage collector delete them if the operator never does. */
  readonly owner?: OwnerReference
  /**
   * Whether the manifests are rendered for the spec hash. Details that must not cause a pool's members to be replaced
   * are then left out.
   */
  readonly forFingerprint?: boolean
}

export interface PodInput extends RenderTarget {
  readonly cluster: ClusterTemplate
  /** The name servers of the host's pods, if the operator runs in one. */
  readonly resolvers?: readonly string[]
}

/** The role of the pods that run a member's API server. */
export const SERVER_ROLE = 'server'

/** The placeholder for the member's name and namespace in the spec hash, so that a template gives the same hash for every member. */
export const FINGERPRINT_NAME = 'kobe-render-fingerprint'
export const FINGERPRINT_TARGET: RenderTarget = {
  name: FINGERPRINT_NAME,
  namespace: FINGERPRINT_NAME,
  forFingerprint: true,
}

export const labelsOf = ({ name, uid }: RenderTarget, role?: string): Record<string, string> => ({
  [Label.managedBy]: OPERATOR_NAME,
  [Label.cluster]: name,
  ...(uid !== undefined && { [Label.instanceUid]: uid }),
  ...(role === undefined ? {} : { [Label.role]: role }),
})

/** Returns the labels that select a member's pods of one role. */
export const selectorOf = ({ name }: RenderTarget, role: string): Record<string, string> => ({
  [Label.cluster]: name,
  [Label.role]: role,
})

export function metadataOf(target: RenderTarget, suffix: string, role?: string): Manifest['metadata'] {
  const { name, namespace, owner } = target
  return omitUndefined({
    name: `${name}-${suffix}`,
    namespace,
    labels: labelsOf(target, role),
    ownerReferences: owner === undefined ? undefined : [owner],
  })
}

/** Renders the Secret `<name>-<suffix>` from plain-text values. */
export function secretOf(target: RenderTarget, suffix: string, values: Readonly<Record<string, string>>): Manifest {
  const encoded = Object.entries(values).map(([key, value]) => [key, Buffer.from(value).toString('base64')] as const)
  return {
    apiVersion: 'v1',
    kind: 'Secret',
    metadata: metadataOf(target, suffix),
    type: 'Opaque',
    data: Object.fromEntries(encoded),
  }
}

export const disruptionBudget = (input: RenderTarget, role: string, minAvailable: number): Manifest => ({
  apiVersion: 'policy/v1',
  kind: 'PodDisruptionBudget',
  metadata: metadataOf(input, role, role),
  spec: { minAvailable, unhealthyPodEvictionPolicy: 'AlwaysAllow', selector: { matchLabels: selectorOf(input, role) } },
})
