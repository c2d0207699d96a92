/**
 * Reads and writes the ConfigMap with the machines of one simulated cluster. Each key is a machine's name, and its
 * value the record as JSON.
 */
import { CONFIG_MAPS, type ConfigMap } from '../../api/builtin/core.ts'
import type { KubeClient, ObjectRef } from '../../kube/client/client.ts'
import { isKubeError } from '../../kube/errors.ts'
import type { CloudChange, CloudState, ClusterRecord, Records } from './cloud-state.ts'
import type { MachineRecord } from './machine-life.ts'

/** The annotation that holds the ClusterRecord as JSON. It is set on the machines' ConfigMap. */
export const CLUSTER_RECORD = 'sim.kobe.kunobi.ninja/cluster-record'

/** How often a write is tried after conflicts. There are rarely more than two writers: the cloud and one operator's provider. */
const MAX_ATTEMPTS = 20

export function recordsOf({ data }: ConfigMap): Records {
  return new Map(Object.entries(data ?? {}).map(([name, text]) => [name, JSON.parse(text) as MachineRecord]))
}

export function dataOf(records: Records): Record<string, string> {
  return Object.fromEntries([...records].map(([name, record]) => [name, JSON.stringify(record)]))
}

const clusterRecordOf = ({ metadata }: ConfigMap): ClusterRecord =>
  JSON.parse(metadata.annotations?.[CLUSTER_RECORD] ?? '{}')

export const stateOf = (configMap: ConfigMap): CloudState => ({
  records: recordsOf(configMap),
  cluster: clusterRecordOf(configMap),
})

/**
 * Applies `change` to the current records and writes the result if it differs. Returns the updated ConfigMap.
 * @throws KubeError with the code NotFound if the ConfigMap is missing, or Conflict if other writers keep changing it
 */
export async function updateMachineMap(
  client: KubeClient,
  ref: ObjectRef,
  change: (configMap: ConfigMap) => CloudChange,
): Promise<ConfigMap> {
  for (let attempt = 1; ; attempt++) {
    const present = await client.get(CONFIG_MAPS, ref)
    const { records, cluster } = change(present)
    const data = changedData(present, records)
    const annotations = changedAnnotations(present, cluster)
    if ((data ?? annotations) === undefined) return present
    const { resourceVersion, uid } = present.metadata
    try {
      return await client.patch(CONFIG_MAPS, ref, {
        type: 'merge',
        body: { metadata: { resourceVersion, uid, annotations }, data },
      })
    } catch (error) {
      if (!isKubeError(error, 'Conflict') || attempt >= MAX_ATTEMPTS) throw error
    }
  }
}

/** Returns a merge patch for the keys that differ, or undefined if none does. */
function changedData(
  { data = {} }: ConfigMap,
  changes: CloudChange['records'] = new Map(),
): Record<string, string | null> | undefined {
  const texts = [...changes].map(
    ([name, record]) => [name, record === undefined ? null : JSON.stringify(record)] as const,
  )
  const differing = texts.filter(([name, text]) => (data[name] ?? null) !== text)
  return differing.length === 0 ? undefined : Object.fromEntries(differing)
}

function changedAnnotations(configMap: ConfigMap, change?: ClusterRecord): Record<string, string> | undefined {
  const present = clusterRecordOf(configMap)
  const text = JSON.stringify({ ...present, ...change })
  return text === JSON.stringify(present) ? undefined : { [CLUSTER_RECORD]: text }
}
