import { withoutCodes } from '../../api/causes.ts'
import { plural } from '../../base/plural.ts'
import { type Item, type Overview, useOverview } from '../live.ts'
import { Badge } from '../parts/badge.tsx'
import { Card, Empty, Filter, List, Loading, NoMatch, Notice, View } from '../parts/layout.tsx'
import { Prose, Sentence } from '../parts/prose.tsx'
import { filtered } from '../route.ts'
import { failedOperation, Recovery, Trouble } from './failed-operation.tsx'
import { Progress } from './operation.tsx'

type Cluster = Item<'clusters'>

const statesOf = ({ state, frozen }: Cluster): string[] => (frozen === undefined ? [state] : [state, 'Frozen'])

export function headingOf(cluster: Cluster) {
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
    badges: statesOf(cluster).map((state) => <Badge key={state} state={state} />),
    about: facts.filter(Boolean).join(' · '),
  }
}

export const ClusterNotices = ({
  cluster: { frozen, freezes = [], lastError, policy, healthChecks = [] },
  showsFailure,
}: {
  cluster: Cluster
  /** Whether the view already shows the failed operation. If so, `lastError` is left out, because it says the same. */
  showsFailure: boolean
}) => (
  <>
    {frozen !== undefined && (
      <Notice tone="warn">
        Nothing new starts while the cluster is frozen: {withoutCodes(frozen)}
        {freezes.length > 0 && ` (by ${freezes.map(({ requestedBy, name }) => requestedBy ?? name).join(', ')})`}
      </Notice>
    )}
    {lastError && !showsFailure && (
      <Notice tone="bad">
        The last operation stopped: <Prose text={withoutCodes(lastError)} />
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

function ClusterCard({ cluster, operations }: { cluster: Cluster; operations: readonly Item<'operations'>[] }) {
  const failed = failedOperation(cluster, operations)
  const operation = failed ?? operations.find(({ name }) => name === cluster.operation?.name)
  return (
    <Card
      title={<a href={`#/clusters/${cluster.name}`}>{cluster.name}</a>}
      {...headingOf(cluster)}
      tools={failed && <Recovery operation={failed} cluster={cluster} />}
    >
      <Groups cluster={cluster} />
      {operation && <Progress operation={operation} />}
      {failed && <Trouble operation={failed} cluster={cluster} />}
      <ClusterNotices cluster={cluster} showsFailure={failed !== undefined} />
    </Card>
  )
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
