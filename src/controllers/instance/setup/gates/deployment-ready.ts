import { DEPLOYMENTS } from '../../../../api/builtin/apps.ts'
import { getIfPresent } from '../../../../kube/get-if-present.ts'
import { DONE, waiting } from '../step-result.ts'
import { because, workloadTrouble } from '../workload-trouble.ts'
import type { Gate } from './gate.ts'

/** Passes when the Deployment has at least one ready replica. */
export const deploymentReady: Gate = async ({ client }, { name = '', namespace = '' }) => {
  const deployment = await getIfPresent(client, DEPLOYMENTS, { name, namespace })
  if (deployment === undefined) return waiting(`Deployment ${namespace}/${name} does not exist`)
  const { spec, status } = deployment
  const ready = status?.readyReplicas ?? 0
  if (ready > 0) return DONE
  const rejected = status?.conditions?.find(({ type }) => type === 'ReplicaFailure')?.message
  const cause = rejected ?? (await workloadTrouble(client, deployment))
  return waiting(because(`${ready} of ${spec?.replicas ?? 1} replicas of Deployment ${namespace}/${name} ready`, cause))
}
