/**
 * Records which workloads already had problems when a NodeOperation began. The record is an annotation on the
 * operation, so that a new leader that takes over does not mistake problems caused by the operation for earlier ones.
 */
import { Annotation } from '../../../api/v1alpha1/labels.ts'
import { NODE_OPERATIONS } from '../../../api/v1alpha1/resources.ts'
import type { KubeClient } from '../../../kube/client/client.ts'
import type { CheckInput } from './check.ts'

/** The maximum number of workloads that are recorded, which keeps the annotation small. Problems of further workloads count as new. */
const MAX_WORKLOADS = 500

type Counts = ReadonlyMap<string, number>

interface BeforeRuns {
  /**
   * Returns the number of problems of each workload at the start of the running operation. The first call records `now`
   * as that baseline. If no operation is running, returns `now`.
   * @throws KubeError if the operation cannot be read or annotated
   */
  of(input: CheckInput, now: Counts): Promise<Counts>
}

export function createBeforeRuns(client: KubeClient): BeforeRuns {
  /** The problems before the last operation, by ManagedCluster UID. */
  const known = new Map<string, { readonly run: string; readonly counts: Counts }>()
  return {
    async of({ cluster }, now) {
      const lock = cluster.status?.operation
      if (lock === undefined) return now
      const key = cluster.metadata.uid
      const remembered = known.get(key)
      if (remembered?.run === lock.uid) return remembered.counts
      const ref = { name: lock.name, namespace: cluster.metadata.namespace ?? '' }
      const { metadata } = await client.get(NODE_OPERATIONS, ref)
      const written = parsed(metadata.annotations?.[Annotation.troubledBefore])
      const counts = written ?? new Map([...now].slice(0, MAX_WORKLOADS))
      if (written === undefined) {
        const annotations = { [Annotation.troubledBefore]: JSON.stringify(Object.fromEntries(counts)) }
        // The patch has no resourceVersion, which would conflict with every status write. That is safe because only the
        // leader writes this annotation.
        await client.patch(NODE_OPERATIONS, ref, {
          type: 'merge',
          body: { metadata: { uid: metadata.uid, annotations } },
        })
      }
      known.set(key, { run: lock.uid, counts })
      return counts
    },
  }
}

/** Parses the annotation's JSON. Returns undefined if it is missing or malformed. */
function parsed(text: string | undefined): Counts | undefined {
  if (text === undefined) return undefined
  try {
    const value: unknown = JSON.parse(text)
    if (typeof value !== 'object' || value === null) return undefined
    return new Map(Object.entries(value).map(([workload, pods]) => [workload, Number(pods) || 0]))
  } catch {
    return undefined
  }
}
