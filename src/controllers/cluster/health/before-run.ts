/**
 * Workload problems that predate a run. They are stored on the NodeOperation so that an operator taking over mid-run
 * does not mistake new problems for existing ones.
 */
import { Annotation } from '../../../api/v1alpha1/labels.ts'
import { NODE_OPERATIONS } from '../../../api/v1alpha1/resources.ts'
import type { KubeClient } from '../../../kube/client/client.ts'
import type { CheckInput } from './check.ts'

/** An annotation must stay small. Problems beyond this limit count as new. */
const MAX_WORKLOADS = 500

type Counts = ReadonlyMap<string, number>

interface BeforeRuns {
  /** Returns the current problems if no operation is running. @throws KubeError */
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
        // Only the leader writes this annotation. A resourceVersion would conflict with every write of the status.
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

/** Returns undefined for a value that Kobe did not write. */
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
