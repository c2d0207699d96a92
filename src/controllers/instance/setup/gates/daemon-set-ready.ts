import { DAEMON_SETS } from '../../../../api/builtin/apps.ts'
import { isKubeError } from '../../../../kube/errors.ts'
import { DONE, waiting } from '../step-result.ts'
import { because, workloadTrouble } from '../workload-trouble.ts'
import type { Gate } from './gate.ts'

/** Passes when pods are wanted and all of them are ready. */
export const daemonSetReady: Gate = async ({ client }, { name = '', namespace = '' }) => {
  try {
    const daemonSet = await client.get(DAEMON_SETS, { name, namespace })
    const { status } = daemonSet
    const ready = status?.numberReady ?? 0
    const desired = status?.desiredNumberScheduled ?? 0
    if (desired > 0 && ready >= desired) return DONE
    const cause = await workloadTrouble(client, daemonSet)
    return waiting(because(`${ready} of ${desired} pods of DaemonSet ${namespace}/${name} ready`, cause))
  } catch (error) {
    if (!isKubeError(error, 'NotFound')) throw error
    return waiting(`DaemonSet ${namespace}/${name} does not exist`)
  }
}
