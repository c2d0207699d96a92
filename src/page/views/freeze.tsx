/** Says why a cluster is frozen, and has its Freeze and Unfreeze buttons. */

import { withoutCodes } from '../../api/causes.ts'
import type { Item } from '../live.ts'
import { Action, Dialog, Field, type Submission } from '../parts/dialog.tsx'
import { Sentence } from '../parts/prose.tsx'
import { call } from '../session.ts'

type ClusterItem = Item<'clusters'>

/** Adds who has asked for a freeze, unless its reason says so already, as the default reason does. */
function withRequesters(reasons: string, freezes: NonNullable<ClusterItem['freezes']>): string {
  const others = freezes.flatMap(({ requestedBy: who, reason }) => (who && !reason.endsWith(` by ${who}`) ? who : []))
  return withoutCodes(reasons) + (others.length === 0 ? '' : ` (by ${others.join(', ')})`)
}

export const describeFreeze = ({ frozen, freezes = [] }: ClusterItem): string | undefined =>
  frozen && `Nothing new starts while the cluster is frozen: ${withRequesters(frozen, freezes)}`

export function FreezeAction({ cluster }: { cluster: ClusterItem }) {
  if (!cluster.may.includes('rollout')) return null
  return cluster.freezes ? (
    <Action label="Unfreeze" dialog={<UnfreezeDialog cluster={cluster} />} />
  ) : (
    <Action label="Freeze" dialog={<FreezeDialog cluster={cluster} />} />
  )
}

/** What becomes of the nodes in progress after a freeze or a cancellation. */
export const NODES_IN_PROGRESS =
  'Kobe finishes the nodes that are already down. A node that is not down yet may be finished too, or return to service unchanged.'

function FreezeDialog({ cluster: { name } }: { cluster: ClusterItem }) {
  const onSubmit = async ({ field }: Submission) => {
    const reason = field('reason')
    await call('freezeCluster', { params: { name }, body: reason === undefined ? {} : { reason } })
    return `You froze ${name}.`
  }
  return (
    <Dialog title={`Freeze ${name}`} confirm="Freeze" onSubmit={onSubmit}>
      <p>{NODES_IN_PROGRESS} Nothing new starts until you unfreeze the cluster.</p>
      <Field name="reason" label="Reason (optional)" />
    </Dialog>
  )
}

/** Unfreezes the cluster. The server refuses to lift a freeze that was set after the page got this item. */
export const unfreeze = ({ name, freezes = [] }: ClusterItem, all = false) =>
  call('unfreezeCluster', {
    params: { name },
    query: { all: all ? 'true' : 'false', shown: freezes.map((one) => `${one.name}@${one.since}`).join() },
  })

function UnfreezeDialog({ cluster, cluster: { name, freezes = [] } }: { cluster: ClusterItem }) {
  const onSubmit = async ({ field }: Submission) => {
    const { frozen } = await unfreeze(cluster, field('all') !== undefined)
    if (frozen !== undefined) throw new Error(`The cluster is still frozen by somebody else: ${frozen}`)
    return `You unfroze ${name}.`
  }
  return (
    <Dialog title={`Unfreeze ${name}`} confirm="Unfreeze" onSubmit={onSubmit}>
      <p>This lifts your own freeze, and the one that Kobe sets after a failure. A frozen operation then continues.</p>
      {freezes.map((freeze) => (
        <p key={freeze.name} class="muted">
          <Sentence text={withRequesters(freeze.reason, [freeze])} />
        </p>
      ))}
      <label class="toggle">
        <input type="checkbox" name="all" /> Also lift the freezes of others
      </label>
    </Dialog>
  )
}
