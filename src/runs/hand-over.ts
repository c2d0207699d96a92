/** Sets and removes the taint with which a run hands its own node to its Job's next pod. */

import type { Node } from '../api/builtin/node.ts'
import { patchNode } from '../controllers/cluster/write-node.ts'
import type { Account } from '../core/maintain/end/account.ts'
import { hasHandOverTaint, nodeToHandOver, withHandOver, withoutHandOver } from '../core/maintain/end/hand-over.ts'
import { ifKubeError, isKubeError } from '../kube/errors.ts'
import { listNodes } from './node-marks.ts'
import type { Session } from './session.ts'

const MAX_ATTEMPTS = 5

/** A list of taints is replaced as a whole, so the write is fenced, and repeated after a conflict. */
async function setTaints(
  session: Session,
  name: string,
  taintsOf: typeof withoutHandOver,
  attempts = MAX_ATTEMPTS,
): Promise<void> {
  const { client } = session.cluster
  const node = (await listNodes(client)).find(({ metadata }) => metadata.name === name)
  if (node === undefined) return
  const ref = { resourceVersion: '', ...node.metadata, node: name }
  await patchNode({ client }, ref, { spec: { taints: taintsOf(node) } }).catch((error: unknown) => {
    if (attempts <= 1 || !isKubeError(error, 'Conflict')) throw error
    return setTaints(session, name, taintsOf, attempts - 1)
  })
}

/** Returns the node that it has handed over. If the taint cannot be set, the run ends as it would without a next pod. */
export async function handOver(session: Session, account: Account, finished: number): Promise<string | undefined> {
  const { request, caller, cluster } = session
  const now = cluster.clock.now()
  const mayHandOver = caller.handsOver && request.isScheduled && !request.inRound && !caller.cancel.aborted
  const name = mayHandOver ? nodeToHandOver(account, session, now) : undefined
  if (name === undefined) return undefined
  const warn = (why: string): undefined => {
    caller.say('Warning', `warning: cannot hand ${name} to the next pod: ${why}`)
  }
  return await setTaints(session, name, (node) => withHandOver(node, finished, now)).then(() => name, ifKubeError(warn))
}

/** The taint has done its work once any run has begun. */
export async function removeHandOver(session: Session, nodes: readonly Node[]): Promise<void> {
  if (session.request.isDryRun) return
  for (const { metadata } of nodes.filter(hasHandOverTaint)) await setTaints(session, metadata.name, withoutHandOver)
}
