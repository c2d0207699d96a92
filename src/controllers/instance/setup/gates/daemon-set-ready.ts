import { DAEMON_SETS } from '../../../../api/builtin/apps.ts'
import { getIfPresent } from '../../../../kube/get-if-present.ts'
import { DONE, waiting } from '../step-result.ts'
import { because, workloadTrouble } from '../workload-trouble.ts'
import type { Gate } from './gate.ts'

/** Passes when the DaemonSet has at least one desired pod and all of its pods are ready. */
export const daemonSetReady: Gate = async ({ client }, { name = '', namespace = '' }) => {
  const daemonSet = await getIfPresent(client, DAEMON_SETS, { name, namespace })
  if (daemonSet === undefined) return waiting(`DaemonSet ${namespace}/${name} does not exist`)
  const { status } = daemonSet
  const ready = status?.numberReady ?? 0
  const desired = status?.desiredNumberScheduled ?? 0
  if (desired > 0 && ready >= desired) return DONE
  const cause = await workloadTrouble(client, daemonSet)
  return waiting(because(`${ready} of ${desired} pods of DaemonSet ${namespace}/${name} ready`, cause))
}
