/**
 * Finds the `emptyDir` volumes in which a StatefulSet without a claim seems to keep its data, as many charts do when
 * their persistence is off. Any eviction deletes that data, even if the pod returns to the same node.
 */

import { isFinished, type TrimmedPod } from '../../api/builtin/pod.ts'
import { controllerOf, isDeleting } from '../../api/resource.ts'
import { memoize } from '../../base/memoize.ts'
import { mayLoseVolume } from '../drain/do-not-disrupt.ts'
import { hasEmptyDirOnDisk, isEmptyDirOnDisk, lastingClaimsOf, podFilter, podName } from '../drain/pod.ts'
import type { SchedulingFacts } from './model.ts'

/** Only whole words count, so that `metadata` and `/var/library` do not. */
const SAYS_DATA = /(?<![a-z])((pg)?data(dir)?|db|storage)(?![a-z])|\/var\/lib(\/|$)/i

/** Istio adds this scratch volume to every pod of its mesh, at `/var/lib/istio/data`. */
const OF_SIDECAR = 'istio-data'

interface DataDir {
  readonly name: string
  /** The mount path that suggests data, or else any of the volume's paths, or its name if nothing mounts it. */
  readonly shownAs: string
}

/** Returns the `emptyDir` volumes on disk whose name or mount path suggests data, if this is a StatefulSet's pod without a claim. */
export function dataDirsOf(pod: TrimmedPod): DataDir[] {
  if (controllerOf(pod)?.kind !== 'StatefulSet' || !hasEmptyDirOnDisk(pod) || lastingClaimsOf(pod).length > 0) return []
  const { volumes = [], containers = [], initContainers = [] } = pod.spec ?? {}
  const mounts = [...containers, ...initContainers].flatMap(({ volumeMounts = [] }) => volumeMounts)
  return volumes.filter(isEmptyDirOnDisk).flatMap(({ name }) => {
    const paths = mounts.flatMap((mount) => (mount.name === name ? mount.mountPath : []))
    const telling = paths.find((path) => SAYS_DATA.test(path))
    const hasData = name !== OF_SIDECAR && (telling !== undefined || SAYS_DATA.test(name))
    return hasData ? { name, shownAs: telling ?? paths[0] ?? name } : []
  })
}

export const describeDataDirs = (pod: TrimmedPod, dirs = dataDirsOf(pod)): string =>
  `the emptyDir ${dirs.map(({ shownAs }) => shownAs).join(' and ')} of pod ${podName(pod)}`

const withDataDirs = podFilter((pod) => !isFinished(pod) && !isDeleting(pod) && dataDirsOf(pod).length > 0)

const byNode = memoize((pods: readonly TrimmedPod[]) => Map.groupBy(withDataDirs(pods), ({ spec }) => spec?.nodeName))

/** Returns the node's pods that have such volumes, whether or not their loss is accepted. */
export const podsWithDataDirs = ({ pods }: SchedulingFacts, node: string): readonly TrimmedPod[] =>
  byNode(pods).get(node) ?? []

/** An operator that gives its StatefulSet no claim is trusted to restore the data, and would undo an annotation anyway. */
const setsOfOperators = memoize(
  ({ statefulSets = [] }: SchedulingFacts): ReadonlySet<string | undefined> =>
    new Set(statefulSets.flatMap(({ metadata }) => (metadata.ownerReferences?.length ? metadata.uid : []))),
)

/** Returns those of the pod's data volumes whose loss neither an annotation nor an operator accepts. */
export const guardedDataDirs = (facts: SchedulingFacts, pod: TrimmedPod): DataDir[] =>
  setsOfOperators(facts).has(controllerOf(pod)?.uid)
    ? []
    : dataDirsOf(pod).filter(({ name }) => !mayLoseVolume(pod, name))
