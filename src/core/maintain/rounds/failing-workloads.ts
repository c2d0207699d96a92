/** Finds the workloads that were sound when a round reached their cluster, and that now fail only on changed nodes. */

import { isFinished, type TrimmedPod } from '../../../api/builtin/pod.ts'
import { controllerOf } from '../../../api/resource.ts'
import { fnv1a32 } from '../../../base/fnv.ts'
import { isRunningJob } from '../../drain/last-attempts.ts'
import { controllerKey, podName } from '../../drain/pod.ts'
import { failureOf, isStarting, isUnready } from '../../nodes/availability/pod-health.ts'

const isOfWorkload = (pod: TrimmedPod): boolean => controllerKey(pod) !== '' && !isFinished(pod) && !isRunningJob(pod)

/** Returns true if the pod may matter to `failingPods`, now or later. Nothing has to be kept of any other pod. */
export const isInDoubt = (pod: TrimmedPod, now: number): boolean => isOfWorkload(pod) && isUnready(pod, now)

const controllerId = (pod: TrimmedPod): number => fnv1a32(controllerKey(pod))

/** Unlike that of its controller, this digest stays the same when a Deployment is restarted. */
function workloadId(pod: TrimmedPod): number {
  const { namespace, labels } = pod.metadata
  const { name = '' } = controllerOf(pod) ?? {}
  return fnv1a32(`${namespace}/${name.replace(`-${labels?.['pod-template-hash']}`, '')}`)
}

/** A mark has to stay small, so a larger cluster is judged by a sample of its workloads. */
export const MAX_STEADY = 3_000

/** Returns digests of the controllers whose pods are all Ready. */
export function steadyControllers(pods: readonly TrimmedPod[], now: number): number[] {
  const unsteady = new Set(pods.filter((pod) => isInDoubt(pod, now)).map(controllerId))
  return [...new Set(pods.filter(isOfWorkload).map(controllerId)).difference(unsteady)]
}

export interface FailingPod {
  readonly workload: number
  readonly node: string
  readonly text: string
}

interface Question {
  readonly steady: readonly number[]
  /** The workloads that are known to fail already. A restart of one of them must not end the trouble. */
  readonly troubled: readonly number[]
  readonly changed: ReadonlySet<string>
  readonly now: number
}

/** A new revision of a workload has a new controller, and so is not blamed on the change. Nor is one that also fails on an unchanged node. */
export function failingPods(pods: readonly TrimmedPod[], { steady, troubled, changed, now }: Question): FailingPod[] {
  const controllers = new Set(steady)
  const failing = pods
    .filter((pod) => isInDoubt(pod, now) && (controllers.has(controllerId(pod)) || troubled.includes(workloadId(pod))))
    .flatMap((pod): FailingPod[] => {
      const [workload, node] = [workloadId(pod), pod.spec?.nodeName ?? '']
      const mayStillStart = isStarting(pod, now) && !troubled.includes(workload)
      const cause = failureOf(pod, now) ?? 'not Ready'
      return mayStillStart ? [] : [{ workload, node, text: `${podName(pod)} (${cause}) on ${node}` }]
    })
  return [...Map.groupBy(failing, ({ workload }) => workload).values()]
    .filter((same) => same.every(({ node }) => changed.has(node)))
    .flat()
}
