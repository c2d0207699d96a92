/**
 * Reads the objects that a pod's checks need, and runs the checks. Secrets and ConfigMaps are read on demand, because a
 * cache would hold a second copy of the cluster's largest objects and could lag behind the pod.
 */

import { CONFIG_MAPS, SECRETS, SERVICE_ACCOUNTS } from '../../../api/builtin/core.ts'
import type { Node } from '../../../api/builtin/node.ts'
import type { Pod } from '../../../api/builtin/pod.ts'
import { type KubeObject, kindsOf, type ResourceType } from '../../../api/resource.ts'
import { getIfPresent } from '../../../kube/get-if-present.ts'
import { BY_NAMESPACE, BY_NODE } from '../../workload-controllers/engine/caches.ts'
import type { ManagerDeps } from '../../workload-controllers/engine/deps.ts'
import { conditionOf } from '../../workload-controllers/objects/pods.ts'
import { exclusiveClaimConflict } from '../../workload-controllers/scheduler/claim-checks.ts'
import { deviceProblem } from '../../workload-controllers/scheduler/device-checks.ts'
import { claimNamesOf } from '../../workload-controllers/volumes/pod-claims.ts'
import type { Checked, CheckOptions, Obstacle } from './obstacle.ts'
import { podObstacles } from './pod-checks.ts'
import { referencesOf, type Source } from './sources.ts'
import { Writers } from './writers.ts'

const CSI_DRIVERS = kindsOf('storage.k8s.io')('CSIDriver', 'csidrivers', false)
const TYPES: Readonly<Record<string, ResourceType>> = {
  Secret: SECRETS,
  ConfigMap: CONFIG_MAPS,
  CSIDriver: CSI_DRIVERS,
}

export type Inspect = (pod: Pod, node: Node) => Promise<Obstacle[]>

export function createInspector(deps: ManagerDeps & Checked, options: CheckOptions): Inspect {
  const { claims } = deps.caches
  const writers = new Writers(deps, options)
  return async (pod, node) => {
    const { namespace = '' } = pod.metadata
    const found = await readNamed(deps, pod)
    const obstacles = [
      ...(options.strict ? [] : await earlierObstacles(deps, pod)),
      ...podObstacles({
        pod,
        node,
        neighbours: neighboursOf(pod, deps),
        sourceOf: ({ kind, name }) => found.get(`${kind}/${name}`),
        claimNamed: (name) => claims.get(namespace, name),
        hasDriver: (name) => found.get(`CSIDriver/${name}`) !== undefined,
      }),
    ]
    const judged: Obstacle[] = []
    for (const one of obstacles) judged.push({ ...one, ...(one.missing && (await writers.judge(pod, one.missing))) })
    if (!options.strict || judged.every(({ excuse }) => excuse !== undefined)) await writers.note(pod)
    deps.onInspected?.(pod, judged)
    return judged
  }
}

function neighboursOf({ spec, status }: Pod, { caches }: ManagerDeps): Pod[] | undefined {
  if (status?.startTime !== undefined || conditionOf(status?.conditions, 'PodScheduled') !== undefined) return undefined
  return caches.pods.byIndex(BY_NODE, spec.nodeName ?? '').filter((other) => other.status?.startTime !== undefined)
}

/**
 * Reads the Secrets, ConfigMaps and CSIDrivers that the pod refers to. Returns them by `kind/name`, with undefined for
 * a missing object.
 */
async function readNamed({ client }: ManagerDeps, pod: Pod): Promise<Map<string, (KubeObject & Source) | undefined>> {
  const drivers = (pod.spec.volumes ?? []).flatMap(({ csi }) => (csi ? { kind: 'CSIDriver', name: csi.driver } : []))
  const wanted = new Map([...referencesOf(pod), ...drivers].map((one) => [`${one.kind}/${one.name}`, one]))
  const reads = [...wanted].map(async ([key, { kind, name }]) => {
    const type = TYPES[kind]
    const ref = type?.namespaced ? { namespace: pod.metadata.namespace ?? '', name } : { name }
    // A volume may contain any string as a name. One that is not safe in a URL path is treated as missing, without a request.
    return [
      key,
      type && /^[a-z0-9][-a-z0-9.]*$/i.test(name) ? await getIfPresent(client, type, ref) : undefined,
    ] as const
  })
  return new Map(await Promise.all(reads))
}

/**
 * Returns the problems for which admission or the scheduler would have stopped the pod, such as a missing
 * ServiceAccount. It is used in a cluster that is not strict, where both let such a pod through.
 */
async function earlierObstacles({ client, caches }: ManagerDeps, pod: Pod): Promise<Obstacle[]> {
  const { namespace = '' } = pod.metadata
  const name = pod.spec.serviceAccountName ?? 'default'
  const account =
    caches.serviceAccounts.get(namespace, name) ?? (await getIfPresent(client, SERVICE_ACCOUNTS, { namespace, name }))
  const noAccount = `error looking up service account ${namespace}/${name}: serviceaccount "${name}" not found`
  const claims = claimNamesOf(pod).flatMap((claim) => caches.claims.get(namespace, claim) ?? [])
  const conflict =
    claims.length === 0 ? undefined : exclusiveClaimConflict(pod, claims, caches.pods.byIndex(BY_NAMESPACE, namespace))
  const devices = await deviceProblem(client, pod)
  return [
    ...(account === undefined ? [{ effect: 'holds', reason: 'FailedCreate', message: noAccount } as const] : []),
    ...(conflict === undefined ? [] : [{ effect: 'holds', reason: 'FailedScheduling', message: conflict } as const]),
    ...(devices === undefined ? [] : [{ effect: 'holds', ...devices } as const]),
  ]
}
