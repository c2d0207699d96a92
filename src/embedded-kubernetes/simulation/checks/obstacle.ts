/** What keeps a pod from becoming Ready on Kubernetes. The reasons and messages are those that its components report. */
import { matchesGlob } from 'node:path'
import type { Container, Pod } from '../../../api/builtin/pod.ts'
import type { KubeObject } from '../../../api/resource.ts'
import { ASSUMED_PRESENT, WOULD_NOT_START } from '../../../api/simulation-report.ts'
import type { Note } from '../../workload-controllers/engine/plan.ts'
import { annotationOf, POD_ANNOTATIONS } from '../annotations.ts'

export interface CheckOptions {
  /** If true, pods and claims wait at an obstacle. Otherwise they pass it with a warning. */
  readonly strict: boolean
  /** Patterns such as `secret/*-tls`. */
  readonly assumePresent: readonly string[]
  /** If true, the rights of a workload excuse nothing. */
  readonly declaredOnly?: boolean | undefined
}

/** Without `checks`, pods start whatever they name. */
export interface Checked {
  readonly checks?: CheckOptions | undefined
  readonly onInspected?: ((pod: Pod, obstacles: readonly Obstacle[]) => void) | undefined
}

export type SourceKind = 'Secret' | 'ConfigMap'

export interface Missing {
  /** A `Sysctl` is missing from those that the kubelet allows. */
  readonly kind: SourceKind | 'Sysctl'
  readonly name: string
  /** `content`: the object exists and has no keys at all. */
  readonly lacks: 'object' | 'content' | 'key'
}

export interface Obstacle {
  /**
   * - `rejects`: the kubelet fails the pod.
   * - `holds`: the container waits, or without a container all of them.
   * - `unready`: the containers run, and the pod is never Ready.
   */
  readonly effect: 'rejects' | 'holds' | 'unready'
  /** The reason of the Event. */
  readonly reason: string
  readonly message: string
  readonly container?: string
  /** The reason in the container's state, if that shows the obstacle. */
  readonly waiting?: string
  readonly missing?: Missing | undefined
  /** Why the missing object would be there on a real cluster. The pod then starts. */
  readonly excuse?: string | undefined
  /** The entry of `assumePresent` that would cover it, unless one does. */
  readonly declaration?: string
  /** A workload that has the right to write the missing object. */
  readonly writer?: string | undefined
}

export const containersOf = ({ spec }: Pod): Container[] => [...(spec.initContainers ?? []), ...spec.containers]

export const wouldNotStart = ({ reason, message }: Pick<Note, 'reason' | 'message'>): Note => ({
  type: 'Warning',
  reason: WOULD_NOT_START,
  message: `${reason}: ${message}`,
})

/** The Event of a pod that starts in spite of the obstacle. */
export function passingNote({ excuse, waiting, reason, message }: Obstacle): Note {
  if (excuse === undefined) return wouldNotStart({ reason: waiting ?? reason, message })
  return { type: 'Warning', reason: ASSUMED_PRESENT, message: `${message}; the pod starts because ${excuse}` }
}

export const describeObject = ({ kind, metadata }: KubeObject): string =>
  `${kind} ${[metadata.namespace, metadata.name].filter(Boolean).join('/')}`

export const declarationOf = ({ kind, name }: { readonly kind: string; readonly name: string }): string =>
  `${kind.toLowerCase()}/${name}`

export function isDeclared(declaration: string, about: KubeObject, { assumePresent }: CheckOptions): boolean {
  const patterns = [...assumePresent, ...(annotationOf(about, POD_ANNOTATIONS.assumePresent)?.split(',') ?? [])]
  return patterns.some((pattern) => matchesGlob(declaration, pattern.trim()))
}
