/** Runs the last part of the demo: a node cannot run pods after its restart, so Kobe stops the rollout before the second node. */

import { NODES } from '../../../api/builtin/node.ts'
import { DEFAULT_NAMESPACE } from '../../../api/v1alpha1/labels.ts'
import { MANAGED_CLUSTERS, NODE_OPERATIONS } from '../../../api/v1alpha1/resources.ts'
import { NODE_ANNOTATIONS } from '../../../embedded-kubernetes/simulation/annotations.ts'
import { DEMO_CLUSTER } from '../../local-kobe/demo-nodes.ts'
import { EXIT } from '../../user-error.ts'
import type { Session } from './session.ts'
import { demoFailure } from './session.ts'

const CLUSTER = { name: DEMO_CLUSTER, namespace: DEFAULT_NAMESPACE }
/** How long the demo lets a moved pod fail before the rollout is stopped. Kobe normally waits two minutes. */
const PATIENCE = '6s'

/**
 * Runs a rollout in which the first restarted node is broken, and returns the name of that node. Throws unless Kobe
 * stops there and names the node as the suspect.
 */
export async function rollBadPatch({ kobe, say, until, host }: Session): Promise<string> {
  const { spec } = await host.get(MANAGED_CLUSTERS, CLUSTER)
  const setSpec = (changes: object): Promise<unknown> =>
    host.patch(MANAGED_CLUSTERS, CLUSTER, { type: 'merge', body: { spec: changes } })
  const status = async () => (await host.list(NODE_OPERATIONS)).items.find((one) => one.spec.restart)?.status

  async function breakFirstNode(): Promise<string> {
    let name = ''
    await until('the first restart', async () => {
      name = (await status())?.nodes?.[0]?.name ?? ''
      return name !== ''
    })
    await host.patch(
      NODES,
      { name },
      { type: 'merge', body: { metadata: { annotations: { [NODE_ANNOTATIONS.noImage]: 'true' } } } },
    )
    await until(
      'a moved pod to fail',
      async () => (await host.get(MANAGED_CLUSTERS, CLUSTER)).status?.operation?.failingSince !== undefined,
    )
    say(`A pod fails on the patched node. The demo shortens Kobe's patience from 2m to ${PATIENCE}.`, 'busy')
    await setSpec({ nodeTimeout: PATIENCE })
    return name
  }

  say()
  say('4. Restart the workers for a bad patch', 'strong')
  say('The demo makes the first node come back Ready, but unable to pull images.')
  await setSpec({ pace: { canary: 'One' } })
  const rollout = `node rollout ${DEMO_CLUSTER} --group workers --restart --max-unavailable 1`
  const [broken] = await Promise.all([breakFirstNode(), kobe(rollout, { exitCode: EXIT.operationFailed })])
  await setSpec({ nodeTimeout: spec.nodeTimeout })
  const { result, counts, message } = (await status()) ?? {}
  if (result?.suspects?.join() !== broken || counts?.done !== 0)
    throw demoFailure('the bad patch was not stopped at its first node', message)
  return broken
}
