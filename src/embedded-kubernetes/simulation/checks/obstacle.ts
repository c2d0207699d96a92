/**
 * Defines obstacles: the problems that would keep a pod from becoming Ready on a real cluster. Their reasons and
 * messages are those that Kubernetes reports.
 */
import { matchesGlob } from 'node:path'
import type { Container, Pod } from '../../../api/builtin/pod.ts'
import type { KubeObject } from '../../../api/resource.ts'
import { ASSUMED_PRESENT, WOULD_NOT_START } from '../../../api/simulation-report.ts'
import type { Note } from '../../workload-controllers/engine/plan.ts'
import { annotationOf, POD_ANNOTATIONS } from '../annotations.ts'

export interface CheckOptions {
  /** If true, a pod or claim that fails a check is blocked, as on a real cluster. Otherwise it proceeds with a warning. */
  readonly strict: boolean
  /**
   * Glob patterns, such as `secret/*-tls`, for objects that a program would create on a real cluster. Pods start even
   * if these are missing.
   */
  readonly assumePresent: readonly string[]
  /**
   * If true, a missing object is tolerated only if it is declared in `assumePresent` or in the annotation
   * `assume-present`. That some workload has permission to create it is then not enough.
   */
  readonly declaredOnly?: boolean | undefined
}

/** The options of a simulation that checks its pods. Without `checks`, a pod starts even if the objects that it refers to are missing. */
export interface Checked {
  readonly checks?: CheckOptions | undefined
  readonly onInspected?: ((pod: Pod, obstacles: readonly Obstacle[]) => void) | undefined
}

export type SourceKind = 'Secret' | 'ConfigMap'

export interface Missing {
  /** The kind of what is missing. `Sysctl` stands for a sysctl that is not on the kubelet's allow list. */
  readonly kind: SourceKind | 'Sysctl'
  readonly name: string
  /** What is missing: the whole `object`, all of its `content` (the object exists but has no keys), or one `key`. */
  readonly lacks: 'object' | 'content' | 'key'
}

export interface Obstacle {
  /**
   * What the obstacle does to the pod:
   * - `rejects`: the kubelet fails the pod.
   * - `holds`: the container that is named in `container` does not start. If none is named, no container starts.
   * - `unready`: the containers run, but the pod never becomes Ready.
   */
  readonly effect: 'rejects' | 'holds' | 'unready'
  /** The `reason` of the Event that reports the obstacle, such as `FailedMount`. */
  readonly reason: string
  readonly message: string
  readonly container?: string
  /** The `state.waiting.reason` of the container, such as `CreateContainerConfigError`, if the obstacle shows there. */
  readonly waiting?: string
  readonly missing?: Missing | undefined
  /** The reason to assume that the missing object would exist on a real cluster. If this is set, the pod starts anyway. */
  readonly excuse?: string | undefined
  /**
   * The entry, such as `secret/tls`, that the user could add to `assumePresent` to let the pod start. It is undefined
   * if an entry already matches.
   */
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

/** Returns the warning Event for a pod that starts in spite of the obstacle. */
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
