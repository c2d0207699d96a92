import { plural } from '../../base/plural.ts'
import { changesOf, describeJobs, failureState, remarksOn, stalledCause } from '../../wording/describe-revision.ts'
import { describeSize } from '../../wording/describe-usage.ts'
import { type Item, type Overview, useOverview, usePolled } from '../live.ts'
import { AttentionList } from '../parts/attention.tsx'
import { Badge } from '../parts/badge.tsx'
import { Action } from '../parts/dialog.tsx'
import { Card, Elapsed, Empty, Filter, List, Loading, NoMatch, Notice, Remarks, View } from '../parts/layout.tsx'
import { isUpgrading, type Member, MemberPicture, stateOf } from '../parts/member-picture.tsx'
import { Prose, Sentence } from '../parts/prose.tsx'
import { RecentEvents } from '../parts/timeline.tsx'
import { filtered } from '../route.ts'
import { call } from '../session.ts'
import { minuteOf, momentOf } from '../time.ts'
import { entryWithRecovery, RunningOperations } from './clusters.tsx'
import { LeaseDialog, nameOf } from './lease-dialogs.tsx'
import { entryWithButtons, namingButtons, PoolCommands, type PoolPlace } from './pool-commands.tsx'
import { Usage } from './pool-usage.tsx'

type PoolItem = Item<'pools'>
/** The problems that the view already lists above the pools, which a pool's card does not repeat. */
type Listed = readonly Item<'attention'>[]
type Members = readonly Member[]

function withLeases({ members, leases = [], ...rest }: Overview) {
  const byMember = new Map(leases.filter(({ phase }) => phase === 'Bound').map((lease) => [lease.member, lease]))
  return { ...rest, members: members?.map((member) => ({ ...member, lease: byMember.get(member.name) })) }
}

const PODS = { real: false, simulated: 'pods are simulated', none: 'no pods run' }

/**
 * Returns the state for a pool's badge. An outdated member that is leased does not make it Upgrading, because that
 * member stays until its lease ends.
 */
function stateOfPool(pool: PoolItem, members: Members): string {
  const { paused, unproven, phase } = pool
  const failure = failureState(pool)
  if (failure) return failure
  if (paused) return 'Paused'
  return (unproven || isUpgrading(members)) && /^(Healthy|Scaling)/.test(phase ?? '')
    ? 'Upgrading'
    : (phase ?? 'Pending')
}

export function Pools() {
  const overview = useOverview({ collections: 'attention,pools,members,leases,clusters,operations' })
  const { attention = [], pools, members } = withLeases(overview)
  const sum = (count: (pool: PoolItem) => number) => pools?.reduce((total, pool) => total + count(pool), 0) ?? 0
  const about = `${plural(
    sum((pool) => pool.ready),
    'warm cluster',
  )}, ${sum((pool) => pool.leased)} leased`
  return (
    <View title="Pools" about={pools && about} tools={<Filter of="pools" />}>
      <AttentionList entries={attention.map((entry) => entryWithRecovery(entryWithButtons(entry, pools), overview))} />
      <RunningOperations {...overview} />
      {pools && members ? <PoolCards pools={pools} members={members} listed={attention} /> : <Loading what="pools" />}
    </View>
  )
}

function PoolCards({ pools, members, listed }: { pools: readonly PoolItem[]; members: Members; listed: Listed }) {
  const byPool = Map.groupBy(members, ({ pool }) => pool)
  const membersOf = ({ name }: PoolItem) => byPool.get(name) ?? []
  const shown = filtered(pools, (pool) => [pool.name, stateOfPool(pool, membersOf(pool))])
  if (pools.length === 0)
    return (
      <Empty title="No pools that you may use">
        Apply a ClusterPool, such as <code>examples/pool.yaml</code>, or ask an administrator for access to one.
      </Empty>
    )
  if (shown.length === 0) return <NoMatch />
  return (
    <List class="stack" items={shown} first={20}>
      {(pool) => (
        <Card title={<a href={`#/pools/${pool.name}`}>{pool.name}</a>} {...headingOf(pool, membersOf(pool), 'list')}>
          <PoolState pool={pool} members={membersOf(pool)} listed={listed} />
        </Card>
      )}
    </List>
  )
}

function sizeOf({ schedule, forecast, policy, limit }: PoolItem): string {
  if (forecast && forecast.size > 0 && forecast.size >= policy.warmTarget)
    return `${forecast.size} warm, by its forecast`
  if (schedule === undefined) return `${Math.min(policy.warmTarget, limit)} warm`
  const rises = (schedule.nextSize ?? 0) > schedule.size
  return describeSize(schedule, minuteOf) + (rises ? ', early enough to be Ready in time' : '')
}

const Schedule = ({ windows, inForce }: { windows: readonly string[]; inForce: number | undefined }) => (
  <div>
    <h2 class="label">Schedule of warm clusters</h2>
    <ul class="effects">
      {windows.map((line, index) => (
        <li key={line} class={index === inForce ? undefined : 'muted'}>
          {line} {index === inForce && <Badge state="InForce" />}
        </li>
      ))}
    </ul>
  </div>
)

function headingOf(pool: PoolItem, members: Members, view: PoolPlace) {
  const { policy, queueDepth, outdated, may } = pool
  const facts = [
    `Keeps ${sizeOf(pool)}`,
    `at most ${pool.limit}`,
    `${pool.backend} ${pool.version}`,
    PODS[pool.pods],
    `leases last ${policy.ttl}`,
    outdated && `${outdated} outdated`,
    queueDepth > 0 && `${plural(queueDepth, 'lease')} in the queue`,
  ]
  return {
    badges: (
      <>
        <Badge state={stateOfPool(pool, members)} />
        {pool.pinned && <Badge state="Pinned" />}
        {pool.untried && <Badge state="Untried" />}
      </>
    ),
    about: facts.filter(Boolean).join(' · '),
    tools: (
      <>
        <PoolCommands pool={pool} view={view} />
        {may.includes('lease') && <Action label="Lease" primary dialog={<LeaseDialog pools={[pool]} />} />}
      </>
    ),
  }
}

/** Matches the reasons of the notes that explain why a pool is waiting. The member tiles already show its single steps. */
const WAITS = /^(AtCeiling|Backoff|CapacityBlocked|CreatesLimited|HoldingFor\w+|UpgradePaused)$/

function whyWaiting({ notes }: PoolItem, members: Members): string[] {
  const delayed = members.find(({ state, message }) => state !== 'leased' && message !== undefined)
  const lines = notes
    .filter(({ reason, level }) => level === 'Warning' || WAITS.test(reason))
    .map(({ message }) => message)
  // A fixed line is shown during an upgrade, because a line that came and went with every member would make the layout jump.
  if (lines.length === 0 && isUpgrading(members)) lines.push('Outdated members are being replaced')
  return delayed ? [...lines, `${delayed.name}: ${delayed.message}`] : lines
}

function PoolState({ pool, members, listed }: { pool: PoolItem; members: Members; listed?: Listed }) {
  const cause = stalledCause(pool) ?? pool.notice
  if (listed?.some((entry) => entry.pool === pool.name && entry.reason === cause?.reason))
    return <MemberPicture pool={pool} members={members} />
  return (
    <>
      <MemberPicture pool={pool} members={members} />
      {cause ? (
        <Notice tone={stalledCause(pool) ? 'bad' : 'warn'}>
          <Sentence text={namingButtons(cause.message, pool, listed ? 'list' : 'pool')} />
        </Notice>
      ) : (
        <Remarks lines={whyWaiting(pool, members).map((line) => namingButtons(line, pool, listed ? 'list' : 'pool'))} />
      )}
    </>
  )
}

export function Pool({ name }: { name: string }) {
  const { pools, members, events } = withLeases(useOverview({ collections: 'pools,members,leases,events', pool: name }))
  const pool = pools?.find((candidate) => candidate.name === name)
  const own = members?.filter((member) => member.pool === name)
  if (pools === undefined || own === undefined) return <View title={name}>{<Loading what="the pool" />}</View>
  if (pool === undefined)
    return (
      <View title={name}>
        <Empty title="There is no such pool, or you may not use it">
          See the <a href="#/pools">pools that you may use</a>.
        </Empty>
      </View>
    )
  return (
    <View title={name} {...headingOf(pool, own, 'pool')}>
      <div class="card">
        <PoolState pool={pool} members={own} />
        <Remarks
          lines={[pool.pinned, pool.paused].flatMap((line) =>
            line && line !== (stalledCause(pool) ?? pool.notice)?.message ? namingButtons(line, pool, 'pool') : [],
          )}
        />
        {pool.schedule && <Schedule windows={pool.schedule.windows} inForce={pool.windowInForce} />}
        {pool.addons.length > 0 && <p class="muted">Addons: {pool.addons.join(', ')}</p>}
      </div>
      <History pool={pool} />
      <Usage pool={pool} />
      {own.length > 0 && <MemberList members={own} />}
      <RecentEvents events={events} />
    </View>
  )
}

function MemberList({ members }: { members: Members }) {
  const shown = filtered(members, ({ name, state, outdated, revision }) => [
    name,
    state,
    outdated ? 'outdated' : 'current',
    revision === undefined ? undefined : `revision:${revision}`,
  ])
  return (
    <Card title="Members" tools={<Filter of="members" />}>
      {shown.length === 0 && <NoMatch />}
      <List class="rows members" items={shown} first={12}>
        {(member) => (
          <>
            <strong>{member.name}</strong>
            <span class="titled">
              <Badge state={stateOf(member)} />
              {member.outdated && <Badge state="Outdated" />}
              {member.revision && <span class="muted">revision {member.revision}</span>}
            </span>
            <span class="muted">
              {member.lease && <a href={`#/leases?q=${member.lease.name}`}>{nameOf(member.lease)}</a>}
              {member.message && <Prose text={` ${member.message}`} />}
            </span>
            <span class="muted end">
              for <Elapsed at={member.since} />
            </span>
          </>
        )}
      </List>
    </Card>
  )
}

const HISTORY_REFRESH_MS = 5_000

/** Shows the revisions of a pool, newest first. */
function History({ pool }: { pool: Item<'pools'> }) {
  const { name } = pool
  const { answer, problem } = usePolled(
    () => call('getPoolHistory', { params: { name } }),
    () => HISTORY_REFRESH_MS,
    [pool.revision, pool.failedUpgrade].join(),
  )
  return (
    <Card title="History">
      {problem && <Notice tone="warn">{problem}</Notice>}
      {!answer && !problem && <Loading what="the history" />}
      <ul class="rows revisions">
        {answer?.toReversed().map((revision) => (
          <li key={revision.number}>
            <span class="titled">
              <strong>Revision {revision.number}</strong>
              <Badge state={revision.outcome} />
            </span>
            <span class="muted">{[...remarksOn(revision), describeJobs(revision)].join(' · ')}</span>
            <span>{changesOf(revision).join(', ')}</span>
            <span class="muted end">{momentOf(revision.createdAt)}</span>
          </li>
        ))}
      </ul>
    </Card>
  )
}
