import { useState } from 'preact/hooks'
import { omitUndefined } from '../../base/omit-undefined.ts'
import type { Input } from '../../client/operations.ts'
import type { Item } from '../live.ts'
import { Dialog, Field, type Submission } from '../parts/dialog.tsx'
import { RequestError } from '../request.ts'
import { call } from '../session.ts'

type Lease = Item<'leases'>

export const nameOf = ({ alias, name }: Lease): string => alias ?? name

const requested = ({ field, idempotencyKey }: Submission) => ({
  alias: field('alias') ?? null,
  ttl: field('ttl') ?? null,
  idempotencyKey,
})

const grantedFor = ({ effective_ttl }: { effective_ttl?: string }): string =>
  effective_ttl === undefined ? '' : ` Your policy shortened the lease to ${effective_ttl}.`

/** Returns how the lease has ended, or undefined while it is active. A dialog may have been open for longer than its lease. */
async function endOf(lease: Lease): Promise<string | undefined> {
  try {
    const { phase, message } = await call('getLease', { params: { id: lease.name } })
    if (phase === 'Pending' || phase === 'Bound') return undefined
    if (phase === 'Expired') return `${nameOf(lease)} had already expired.`
    return `${nameOf(lease)} had already ended${message ? `: ${message}` : ''}.`
  } catch (error) {
    if (error instanceof RequestError && error.reason === 'lease_not_found')
      return `${nameOf(lease)} had already ended.`
    throw error
  }
}

/** Returns a handler for a refusal, which says that the lease has ended if that is the cause. */
const explainedFor = (lease: Lease) => async (refusal: unknown) => {
  const end = refusal instanceof RequestError ? await endOf(lease).catch(() => undefined) : undefined
  throw end === undefined ? refusal : new Error(end)
}

const LeaseFields = ({ ttl }: { ttl?: string | undefined }) => (
  <div class="fields">
    <Field name="alias" label="Name (optional)" placeholder="my-test" />
    <Field name="ttl" label="Duration (optional)" placeholder={ttl} />
  </div>
)

export function LeaseDialog({ pools }: { pools: readonly Item<'pools'>[] }) {
  const [chosen, setChosen] = useState(pools[0]?.name)
  const onSubmit = async (submission: Submission) => {
    const lease = await call('createLease', {
      body: { pool: submission.field('pool') ?? '', ...requested(submission) },
    })
    location.hash = '#/leases'
    return `You requested a cluster from ${lease.profile}.${grantedFor(lease)}`
  }
  return (
    <Dialog title="Lease a cluster" confirm="Lease" onSubmit={onSubmit}>
      <label class="field">
        Pool
        <select name="pool" value={chosen} onInput={({ currentTarget }) => setChosen(currentTarget.value)}>
          {pools.map(({ name, policy }) => (
            <option key={name} value={name}>
              {name} ({policy.ttl} by default)
            </option>
          ))}
        </select>
      </label>
      <LeaseFields ttl={pools.find(({ name }) => name === chosen)?.policy.ttl} />
    </Dialog>
  )
}

export function ForkDialog({ lease }: { lease: Lease }) {
  const onSubmit = async (submission: Submission) => {
    const cleanup_mode = lease.verified ? 'VerifiedDestroy' : null
    const fork = await call('createLease', {
      body: { from: lease.name, cleanup_mode, ...requested(submission) },
    }).catch(explainedFor(lease))
    return `You requested a copy of ${nameOf(lease)}.${grantedFor(fork)}`
  }
  return (
    <Dialog title={`Fork ${nameOf(lease)}`} confirm="Fork" onSubmit={onSubmit}>
      <p>You get a second cluster that begins as a copy of this one.</p>
      <LeaseFields />
    </Dialog>
  )
}

export function ExtendDialog({ lease }: { lease: Lease }) {
  const onSubmit = async ({ field, idempotencyKey }: Submission) => {
    const body = { extend_ttl: field('extend_ttl') ?? '', idempotencyKey }
    const { expires_at } = await call('extendLease', { params: { id: lease.name }, body }).catch(explainedFor(lease))
    return `${nameOf(lease)} now ends at ${new Date(expires_at).toLocaleString()}.`
  }
  return (
    <Dialog title={`Extend ${nameOf(lease)}`} confirm="Extend" onSubmit={onSubmit}>
      <Field name="extend_ttl" label="Time to add" defaultValue="30m" required />
      {lease.extensionsLeft === 1 && (
        <p>This is the last extension that your policy allows, so add all the time that you need.</p>
      )}
    </Dialog>
  )
}

type ReleaseQuery = NonNullable<Input<'releaseLease'>['query']>

export function ReleaseDialog({ lease, forks }: { lease: Lease; forks: readonly Lease[] }) {
  const isQueued = lease.phase === 'Pending'
  const onSubmit = async ({ field }: Submission) => {
    // Releasing an ended lease is no error, so only a look beforehand shows that somebody else was first.
    const end = await endOf(lease)
    if (end !== undefined) return end
    await call('releaseLease', {
      params: { id: lease.name },
      query: omitUndefined<ReleaseQuery>({ reason: field('reason'), if_phase: isQueued ? 'Pending' : undefined }),
    })
    return `You released ${nameOf(lease)}.`
  }
  return (
    <Dialog title={`Release ${nameOf(lease)}?`} confirm="Release" danger onSubmit={onSubmit}>
      <p>
        {isQueued
          ? 'The request leaves the queue.'
          : 'The cluster is destroyed with everything in it. This cannot be undone.'}
      </p>
      {!lease.own && forks.length > 0 && (
        <p>This also ends {forks.map(nameOf).join(', ')}, because no copy has been taken yet.</p>
      )}
      {!lease.own && <Field name="reason" label={`Reason, which ${lease.holder} will see`} />}
    </Dialog>
  )
}

export async function downloadKubeconfig(lease: Lease): Promise<void> {
  const { kubeconfig, message = 'the lease has ended' } = await call('getLease', { params: { id: lease.name } })
  if (kubeconfig === undefined) throw new Error(`There is no kubeconfig for ${nameOf(lease)}: ${message}`)
  const href = URL.createObjectURL(new Blob([kubeconfig], { type: 'application/yaml' }))
  Object.assign(document.createElement('a'), { href, download: `kobe-${nameOf(lease)}.yaml` }).click()
  // The URL is revoked only later, because the browser starts the download after `click` has returned.
  setTimeout(() => URL.revokeObjectURL(href), 60_000)
}
