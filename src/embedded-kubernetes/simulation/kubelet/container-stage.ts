/**
 * Reads from a pod's status which stage its simulated containers are in. All main containers of a pod change state
 * together. Init containers run before them, one after the other, and those with `restartPolicy: Always` keep running.
 */
import type { ContainerStatus, Pod } from '../../../api/builtin/pod.ts'
import { isFinished } from '../../workload-controllers/objects/pods.ts'

export type Stage =
  /** The kubelet has not accepted the pod yet. */
  | { readonly kind: 'new' }
  | { readonly kind: 'init'; readonly index: number }
  | { readonly kind: 'creating' }
  | { readonly kind: 'running'; readonly startedAt: string }
  /** The containers have exited and are waiting to be restarted. */
  | { readonly kind: 'backoff'; readonly finishedAt: string }
  | { readonly kind: 'ended' }

export function stageOf(pod: Pod): Stage {
  const { spec, status } = pod
  if (isFinished(pod)) return { kind: 'ended' }
  if (status?.startTime === undefined) return { kind: 'new' }
  const [main] = status.containerStatuses ?? []
  if (main?.state?.running !== undefined) return { kind: 'running', startedAt: main.state.running.startedAt ?? '' }
  const terminated = main?.state?.terminated ?? main?.lastState?.terminated
  if (terminated !== undefined) return { kind: 'backoff', finishedAt: terminated.finishedAt ?? '' }
  const index = (spec.initContainers ?? []).findIndex(({ name }) => !isInitDone(status.initContainerStatuses, name))
  return index === -1 ? { kind: 'creating' } : { kind: 'init', index }
}

function isInitDone(statuses: readonly ContainerStatus[] = [], name: string): boolean {
  const state = statuses.find((status) => status.name === name)?.state
  return state?.terminated !== undefined || state?.running !== undefined
}

/**
 * Returns a string that changes when the pod enters a stage, even if it re-enters the same stage after a restart. For a
 * pod that is being deleted, it stays `terminating`.
 */
export function stageKey(pod: Pod): string {
  if (pod.metadata.deletionTimestamp !== undefined) return 'terminating'
  const stage = stageOf(pod)
  const restarts = pod.status?.containerStatuses?.[0]?.restartCount ?? 0
  return `${stage.kind} ${stage.kind === 'init' ? stage.index : restarts}`
}
