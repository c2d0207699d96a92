/** The Freeze and Unfreeze buttons of a cluster, with their dialogs. */
import type { Item } from '../live.ts'
import { Action, Dialog, Field, type Submission } from '../parts/dialog.tsx'
import { call } from '../session.ts'

type ClusterItem = Item<'clusters'>

export function FreezeAction({ cluster }: { cluster: ClusterItem }) {
  if (!cluster.may.includes('rollout')) return null
  return cluster.freezes ? (
    <Action label="Unfreeze" dialog={<UnfreezeDialog cluster={cluster} />} />
  ) : (
    <Action label="Freeze" dialog={<FreezeDialog cluster={cluster} />} />
  )
}

function FreezeDialog({ cluster: { name } }: { cluster: ClusterItem }) {
  const onSubmit = async ({ field }: Submission) => {
    const reason = field('reason')
    await call('freezeCluster', { params: { name }, body: reason === undefined ? {} : { reason } })
    return `You froze ${name}.`
  }
  return (
    <Dialog title={`Freeze ${name}`} confirm="Freeze" onSubmit={onSubmit}>
      <p>Nodes in progress finish. Nothing new starts until you unfreeze the cluster.</p>
      <Field name="reason" label="Reason (optional)" />
    </Dialog>
  )
}

function UnfreezeDialog({ cluster: { name, freezes = [] } }: { cluster: ClusterItem }) {
  const onSubmit = async ({ field }: Submission) => {
    const { frozen } = await call('unfreezeCluster', {
      params: { name },
      query: { all: field('all') ? 'true' : 'false' },
    })
    if (frozen !== undefined) throw new Error(`The cluster is still frozen by somebody else: ${frozen}`)
    return `You unfroze ${name}.`
  }
  return (
    <Dialog title={`Unfreeze ${name}`} confirm="Unfreeze" onSubmit={onSubmit}>
      <p>This lifts your own freeze, and the one that Kobe sets after a failure. A frozen operation then continues.</p>
      {freezes.map((freeze) => (
        <p key={freeze.name} class="muted">
          {freeze.requestedBy ?? freeze.name}: {freeze.reason}
        </p>
      ))}
      <label class="toggle">
        <input type="checkbox" name="all" /> Also lift the freezes of others
      </label>
    </Dialog>
  )
}
