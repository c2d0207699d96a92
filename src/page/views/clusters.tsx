import { withoutCodes } from '../../api/causes.ts'
import { plural } from '../../base/plural.ts'
import { currentWaits } from '../../wording/node-steps.ts'
import { type Item, type Overview, useOverview } from '../live.ts'
import type { Shown } from '../parts/attention.tsx'
import { Badge } from '../parts/badge.tsx'
import { Card, Elapsed, Empty, Filter, List, Loading, NoMatch, Notice, View } from '../parts/layout.tsx'
import { Prose, Sentence } from '../parts/prose.tsx'
import { filtered } from '../route.ts'
import { nextStep, Recovery, stoppedOperation, Trouble } from './failed-operation.tsx'
import { describeFreeze, FreezeAction } from './freeze.tsx'
import { kindOfOperation, Progress, stateOfOperation } from './operation.tsx'
import { hasOutage, Outages } from './outages.tsx'
import { Waits } from './waits.tsx'

type Cluster = Item<'clusters'>
type OperationItem = Item<'operations'>

const statesOf = ({ state, frozen }: Cluster): string[] => (frozen === undefined ? [state] : [state, 'Frozen'])

/** The state of a cluster comes from its nodes, so a badge is added while one of `operations` has a workload down. */
export function headingOf(cluster: Cluster, operations: readonly OperationItem[]) {
  const { groups, version, upgradingTo, provider, policy } = cluster
  const facts = [
    plural(
      groups.reduce((total, { nodes = 0 }) => total + nodes, 0),
      'node',
    ),
    version && (upgradingTo ? `${version}, upgrading to ${upgradingTo}` : version),
    `provider ${provider}`,
    policy && `${policy.mode.toLowerCase()} mode`,
  ]
  return {
    badges: [...statesOf(cluster), ...(operations.some(hasOutage) ? ['WorkloadDown'] : [])].map((state) => (
      <Badge key={state} state={state} />
    )),
    about: facts.filter(Boolean).join(' · '),
  }
}

interface NoticesProps {
  readonly cluster: Cluster
  /** The operation whose trouble the view shows already. The cluster's freeze or `lastError` would say the same. */
  readonly shown: OperationItem | undefined
}

export const ClusterNotices = ({
  cluster,
  cluster: { frozen, lastError, policy, healthChecks = [], conditions = [] },
  shown,
}: NoticesProps) => (
  <>
    {conditions
      .filter(({ type, reason }) => type === 'Ready' && reason === 'NoData')
      .map(({ message = '' }) => (
        <Notice key={message} tone="bad">
          Kobe cannot read this cluster, and shows what it last knew: <Prose text={withoutCodes(message)} />
        </Notice>
      ))}
    {frozen !== undefined && shown?.phase !== 'Frozen' && (
      <Notice tone="warn">
        <Prose text={describeFreeze(cluster) ?? ''} />
      </Notice>
    )}
    {lastError && shown?.phase !== 'Failed' && !shown?.message?.includes(lastError) && (
      <Notice tone="bad">
        {cluster.operation ? 'An earlier' : 'The last'} operation stopped: <Prose text={withoutCodes(lastError)} />
      </Notice>
    )}
    {healthChecks
      .filter(({ result }) => result !== 'Passing')
      .map(({ name, message }) => (
        <Notice key={name} tone="warn">
          The health check {name} is not passing: <Prose text={message ?? ''} />
        </Notice>
      ))}
    {policy?.message && (
      <Notice tone="idle">
        <Sentence text={policy.message} />
      </Notice>
    )}
  </>
)

export function Clusters() {
  const { clusters, operations } = useOverview({ collections: 'clusters,operations' })
  return (
    <View title="Clusters" about="Existing clusters whose nodes Kobe keeps fresh." tools={<Filter of="clusters" />}>
      {clusters && operations ? <Cards clusters={clusters} operations={operations} /> : <Loading what="clusters" />}
    </View>
  )
}

function Cards({ clusters, operations }: Required<Pick<Overview, 'clusters' | 'operations'>>) {
  const shown = filtered(clusters, (cluster) => [cluster.name, cluster.provider, cluster.version, ...statesOf(cluster)])
  if (clusters.length === 0)
    return (
      <Empty title="No clusters that you may view">
        Register one with <code>kobe cluster create</code>, or try a rollout with <code>kobe up --demo nodes</code>.
      </Empty>
    )
  if (shown.length === 0) return <NoMatch />
  return (
    <List class="stack" items={shown}>
      {(cluster) => <ClusterCard cluster={cluster} operations={operations} />}
    </List>
  )
}

function ClusterCard({ cluster, operations }: { cluster: Cluster; operations: readonly OperationItem[] }) {
  const latest = operations.find(({ name }) => name === (cluster.operation ?? cluster.lastOperation)?.name)
  const troubled = stoppedOperation(cluster, operations) ?? (latest?.phase === 'Frozen' ? latest : undefined)
  return (
    <Card
      title={<a href={`#/clusters/${cluster.name}`}>{cluster.name}</a>}
      {...headingOf(cluster, latest ? [latest] : [])}
      tools={troubled && <TroubleTools operation={troubled} cluster={cluster} />}
    >
      <Groups cluster={cluster} />
      {latest && <Summary operation={latest} cluster={cluster} />}
      {troubled && <Trouble operation={troubled} cluster={cluster} />}
      <ClusterNotices cluster={cluster} shown={troubled} />
    </Card>
  )
}

interface SummaryProps {
  readonly operation: OperationItem
  readonly cluster: Cluster
}

const TroubleTools = ({ operation, cluster }: SummaryProps) => (
  <>
    <Recovery operation={operation} cluster={cluster} />
    {!operation.ended && <FreezeAction cluster={cluster} />}
  </>
)

/** Shows how far an operation has come or how it has ended, what it waits for, and what it has taken down. */
export const Summary = ({ operation, cluster }: SummaryProps) => (
  <>
    <div class="titled">
      <a href={operation.ended ? `#/operations/${operation.name}` : `#/clusters/${cluster.name}`}>
        {kindOfOperation(operation)} of {cluster.name}
      </a>
      <Badge state={stateOfOperation(operation)} />
      {operation.endedAt && (
        <span class="muted">
          <Elapsed at={operation.endedAt} /> ago
        </span>
      )}
    </div>
    {stateOfOperation(operation) !== 'Succeeded' && <Progress operation={operation} />}
    <Outages operation={operation} />
    {!operation.ended && <Waits waits={currentWaits(operation)} />}
  </>
)

/** Lists the operations that are running, for the first view that a user sees. */
export function RunningOperations({ clusters = [], operations = [] }: Overview) {
  const running = clusters.flatMap((cluster) => {
    const operation = operations.find(({ name }) => name === cluster.operation?.name)
    return operation === undefined ? [] : { name: cluster.name, cluster, operation }
  })
  if (running.length === 0) return null
  const downFirst = running.toSorted((a, b) => Number(hasOutage(b.operation)) - Number(hasOutage(a.operation)))
  return (
    <Card title="Node operations">
      <List class="stack" items={downFirst} first={5}>
        {(one) => (
          <div class="stack">
            <Summary operation={one.operation} cluster={one.cluster} />
          </div>
        )}
      </List>
    </Card>
  )
}

/** Gives an entry of the attention list the buttons that do what its commands do, if the user has them. */
export function entryWithRecovery(entry: Shown, { clusters = [], operations = [] }: Overview): Shown {
  const cluster = clusters.find(({ name }) => name === entry.cluster)
  if (!cluster?.may.includes('rollout')) return entry
  const isOfFreeze = entry.command === `kobe node unfreeze ${cluster.name}`
  const frozen = operations.find(({ name, recovery }) => name === cluster.operation?.name && recovery?.goBack)
  if (isOfFreeze && (frozen === undefined || entry.severity === 'note'))
    return { ...entry, button: 'Unfreeze', tools: <FreezeAction cluster={cluster} /> }
  const operation = isOfFreeze ? frozen : entry.name.endsWith('/outcome') && stoppedOperation(cluster, operations)
  if (!operation) return entry
  return {
    ...entry,
    next: nextStep(operation, cluster),
    tools: <TroubleTools operation={operation} cluster={cluster} />,
  }
}

const Groups = ({ cluster }: { cluster: Cluster }) => (
  <ul class="figures">
    {cluster.groups.map(({ name, nodes = 0, ready = 0, outOfDate }) => (
      <li key={name}>
        <span class="label">{name}</span>
        <span>
          <b>{ready}</b> of {nodes} ready{outOfDate ? `, ${outOfDate} outdated` : ''}
        </span>
      </li>
    ))}
  </ul>
)
