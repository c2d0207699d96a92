import { type Item, useOverview } from '../live.ts'
import { Badge } from '../parts/badge.tsx'
import { Action } from '../parts/dialog.tsx'
import { Icon } from '../parts/icon.tsx'
import { Card, Elapsed, Empty, Filter, List, Loading, NoMatch, Toggle, View } from '../parts/layout.tsx'
import { Sentence } from '../parts/prose.tsx'
import { announceFailure } from '../parts/toast.tsx'
import { filtered, parameter } from '../route.ts'
import { now } from '../time.ts'
import { EndedLeases } from './ended-leases.tsx'
import { downloadKubeconfig, ExtendDialog, ForkDialog, LeaseDialog, nameOf, ReleaseDialog } from './lease-dialogs.tsx'

type Lease = Item<'leases'>

const isActive = ({ phase }: Lease): boolean => phase === 'Pending' || phase === 'Bound'
const stateOf = ({ phase, ready, kept }: Lease): string =>
  ready === false ? 'Down' : kept && phase === 'Bound' ? 'Kept' : phase

export function Leases() {
  const { pools, leases } = useOverview({ collections: 'pools,leases' })
  const usable = pools?.filter(({ may }) => may.includes('lease')) ?? []
  const tools = (
    <>
      <Toggle name="ended">Show ended</Toggle>
      <Filter of="leases" />
      {usable.length > 0 && <Action label="Lease" primary dialog={<LeaseDialog pools={usable} />} />}
    </>
  )
  return (
    <View title="Leases" about="A cluster is destroyed when its lease ends." tools={tools}>
      <EndedLeases leases={leases} />
      {pools && leases ? <Sections leases={leases} mayLease={usable.length > 0} /> : <Loading what="leases" />}
    </View>
  )
}

function Sections({ leases, mayLease }: { leases: readonly Lease[]; mayLease: boolean }) {
  const listed = parameter('ended') ? leases : leases.filter(isActive)
  if (listed.length === 0)
    return (
      <Empty title="No active leases">
        {mayLease
          ? 'Choose Lease to get a cluster of your own.'
          : 'Your access policy does not let you lease a cluster. Ask an administrator if you need one.'}
      </Empty>
    )
  const shown = filtered(listed, (lease) => [
    lease.name,
    lease.alias,
    lease.pool,
    lease.holder,
    lease.team,
    lease.job?.name,
    stateOf(lease),
  ]).toSorted((a, b) => Number(b.own) - Number(a.own) || Date.parse(b.createdAt ?? '') - Date.parse(a.createdAt ?? ''))
  const queue = shown.filter(({ phase }) => phase === 'Pending')
  if (shown.length === 0) return <NoMatch />
  return (
    <>
      <Section title="In use" all={leases} leases={shown.filter(({ phase }) => phase === 'Bound')} />
      <Section
        title="Queue"
        all={leases}
        leases={queue.sort((a, b) => (a.queuePosition ?? 0) - (b.queuePosition ?? 0))}
      />
      <Section title="Ended" all={leases} leases={shown.filter((lease) => !isActive(lease))} />
    </>
  )
}

const Section = ({ title, leases, all }: { title: string; leases: readonly Lease[]; all: readonly Lease[] }) =>
  leases.length === 0 ? null : (
    <Card title={title} badges={<span class="muted">{leases.length}</span>}>
      <List class="rows leases" items={leases}>
        {(lease) => <Row lease={lease} all={all} />}
      </List>
    </Card>
  )

function Row({ lease, all }: { lease: Lease; all: readonly Lease[] }) {
  const source = lease.from && all.find(({ name }) => name === lease.from)
  const forks = all.filter(({ from, phase }) => from === lease.name && phase === 'Pending')
  return (
    <>
      <div>
        <div class="titled">
          <strong>{nameOf(lease)}</strong>
          {!/^(Bound|Pending)$/.test(stateOf(lease)) && <Badge state={stateOf(lease)} />}
        </div>
        <p class="muted">
          <a href={`#/pools/${lease.pool}`}>{lease.pool}</a>
          {lease.team && ` · team ${lease.team}`}
          {lease.alias && ` · ${lease.name}`}
          {lease.from && ` · fork of ${source ? nameOf(source) : lease.from}`}
          {lease.job && ' · '}
          {lease.job && (
            <a href={lease.job.url} title={lease.job.url} target="_blank" rel="noreferrer">
              {lease.job.name}
            </a>
          )}
        </p>
      </div>
      <span class="holder">
        <Icon name="person" />
        {lease.holder}
      </span>
      <Timing lease={lease} />
      <Actions lease={lease} forks={forks} />
      {lease.url && (
        <p class="whole">
          <a href={lease.url} target="_blank" rel="noreferrer">
            {lease.url}
          </a>
        </p>
      )}
      {lease.message && (
        <p class="muted whole">
          <Sentence text={lease.message} />
        </p>
      )}
    </>
  )
}

function Timing({ lease: { phase, createdAt, boundAt, expiresAt, queuePosition } }: { lease: Lease }) {
  if (phase === 'Pending' && createdAt)
    return (
      <span>
        {queuePosition ? `Number ${queuePosition}, waiting` : 'Waiting'} for <Elapsed at={createdAt} />
      </span>
    )
  if (phase !== 'Bound' || !boundAt || !expiresAt) return <span />
  const end = Date.parse(expiresAt)
  return (
    <div>
      <Elapsed at={expiresAt} future /> left
      <progress class="held" aria-label="Time left" max={end - Date.parse(boundAt)} value={end - now.value} />
    </div>
  )
}

function Actions({ lease, forks }: { lease: Lease; forks: readonly Lease[] }) {
  const { may } = lease
  return (
    <div class="tools">
      {may.includes('use') && (
        <button type="button" onClick={() => downloadKubeconfig(lease).catch(announceFailure)}>
          <Icon name="download" /> Kubeconfig
        </button>
      )}
      {may.includes('extend') && <Action label="Extend" dialog={<ExtendDialog lease={lease} />} />}
      {may.includes('fork') && <Action label="Fork" dialog={<ForkDialog lease={lease} />} />}
      {may.includes('release') && <Action label="Release" dialog={<ReleaseDialog lease={lease} forks={forks} />} />}
    </div>
  )
}
