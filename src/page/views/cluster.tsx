import { withoutCodes } from '../../api/causes.ts'
import { type Item, useOverview } from '../live.ts'
import { Badge } from '../parts/badge.tsx'
import { Action } from '../parts/dialog.tsx'
import { Card, Elapsed, Empty, List, Loading, View } from '../parts/layout.tsx'
import { Prose } from '../parts/prose.tsx'
import { RecentEvents } from '../parts/timeline.tsx'
import { ClusterNotices, headingOf, Summary } from './clusters.tsx'
import { Recovery, stoppedOperation } from './failed-operation.tsx'
import { FreezeAction } from './freeze.tsx'
import { Nodes } from './nodes.tsx'
import { kindOfOperation, Operation, stateOfOperation } from './operation.tsx'
import { RolloutDialog } from './rollout-dialog.tsx'

type ClusterItem = Item<'clusters'>

export function Cluster({ name }: { name: string }) {
  const { clusters, operations, nodes, events } = useOverview({
    collections: 'clusters,operations,nodes,events',
    cluster: name,
  })
  const cluster = clusters?.find((candidate) => candidate.name === name)
  if (clusters === undefined || operations === undefined)
    return <View title={name}>{<Loading what="the cluster" />}</View>
  if (cluster === undefined)
    return (
      <View title={name}>
        <Empty title="There is no such cluster, or you may not view it">
          See the <a href="#/clusters">clusters that you may view</a>.
        </Empty>
      </View>
    )
  const own = operations.filter((operation) => operation.cluster === name)
  const running = own.filter(({ ended }) => !ended)
  const stopped = stoppedOperation(cluster, own)
  const last = cluster.operation ? undefined : own.find((one) => one.name === cluster.lastOperation?.name)
  const canResume = last?.may.includes('resume') === true
  const steps = [
    ...(stopped?.nodes.filter(({ step }) => step === 'Failed') ?? []),
    ...running.flatMap((operation) => operation.nodes),
  ]
  return (
    <View title={name} {...headingOf(cluster, own)} tools={<Tools cluster={cluster} canResume={canResume} />}>
      <ClusterNotices cluster={cluster} shown={stopped ?? running.find(({ phase }) => phase === 'Frozen')} />
      {stopped && <Operation operation={stopped} cluster={cluster} />}
      {running.map((operation) => (
        <Operation key={operation.name} operation={operation} cluster={cluster} />
      ))}
      {last && last !== stopped && (
        <section class="card" aria-label="Last operation">
          <Summary operation={last} cluster={cluster} />
          {last.may.length > 0 && (
            <div class="tools">
              <Recovery operation={last} cluster={cluster} />
            </div>
          )}
        </section>
      )}
      <Nodes cluster={cluster} nodes={nodes} steps={steps} wereRestored={stopped?.reason === 'Restored'} />
      <History operations={own.filter((operation) => operation.ended && operation !== stopped)} />
      <RecentEvents events={events} />
    </View>
  )
}

function Tools({ cluster, canResume }: { cluster: ClusterItem; canResume: boolean }) {
  if (!cluster.may.includes('rollout')) return null
  return (
    <>
      <FreezeAction cluster={cluster} />
      {!cluster.operation && (
        <Action label="Roll nodes" primary={!canResume} dialog={<RolloutDialog cluster={cluster} />} />
      )}
    </>
  )
}

function History({ operations }: { operations: readonly Item<'operations'>[] }) {
  if (operations.length === 0) return null
  const newestFirst = operations
    .toSorted((a, b) => Date.parse(b.endedAt ?? '') - Date.parse(a.endedAt ?? ''))
    .map((one) => ({ ...one, state: stateOfOperation(one), kind: kindOfOperation(one) }))
  return (
    <Card title="Earlier operations">
      <List class="rows earlier" items={newestFirst} first={5}>
        {({ name, message, endedAt, requestedBy, state, kind }) => (
          <>
            <div>
              <strong>{kind}</strong>
              <p class="muted">
                <a href={`#/operations/${name}`}>{name}</a>
                {requestedBy && ` · by ${requestedBy}`}
              </p>
            </div>
            <span>
              <Badge state={state} />
            </span>
            <span class="muted">{message && <Prose text={withoutCodes(message)} />}</span>
            <span class="muted end">
              {endedAt && <Elapsed at={endedAt} />}
              {endedAt && ' ago'}
            </span>
          </>
        )}
      </List>
    </Card>
  )
}
