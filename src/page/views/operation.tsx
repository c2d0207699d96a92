/** Shows a running or stopped node operation: its progress, the step of each node, and the nodes still to come. */

import { useEffect, useState } from 'preact/hooks'
import { errorMessage } from '../../base/error-message.ts'
import { omitUndefined } from '../../base/omit-undefined.ts'
import { plural } from '../../base/plural.ts'
import { restOfRollout } from '../../client/resume-rollout.ts'
import { currentWaits, obstacleOf, STAGES, timeLeft } from '../../wording/node-steps.ts'
import { type Item, outage } from '../live.ts'
import { Badge, wordsOf } from '../parts/badge.tsx'
import { Action, Dialog } from '../parts/dialog.tsx'
import { Icon } from '../parts/icon.tsx'
import { Card, Elapsed, List, Loading, Notice, Remarks } from '../parts/layout.tsx'
import { Batches, Moves, type Plan } from '../parts/plan.tsx'
import { Prose } from '../parts/prose.tsx'
import { call } from '../session.ts'
import { now } from '../time.ts'
import { hasLeftNodesOut, Recovery, Trouble } from './failed-operation.tsx'
import { NODES_IN_PROGRESS } from './freeze.tsx'
import { Outages } from './outages.tsx'
import { Waits } from './waits.tsx'

type OperationItem = Item<'operations'>
type Node = OperationItem['nodes'][number]

export function stateOfOperation(operation: Omit<OperationItem, 'may'>): string {
  const { phase, refused, ended, cancelRequested } = operation
  if (hasLeftNodesOut(operation)) return 'NodesLeftOut'
  if (refused) return 'Refused'
  if (cancelRequested && !ended) return 'Cancelling'
  return phase === 'Running' ? 'InProgress' : phase
}

export const kindOfOperation = ({ type, strategy }: Pick<OperationItem, 'type' | 'strategy'>): string =>
  type === 'Rollout' && strategy === 'Replace' ? 'Rotation' : type

export function CancelAction({ operation }: { operation: OperationItem }) {
  if (operation.may.includes('stopWaiting'))
    return <Action label="Stop waiting" dialog={<StopWaitingDialog operation={operation} />} />
  return operation.may.includes('cancel') ? (
    <Action label="Cancel" dialog={<CancelDialog operation={operation} />} />
  ) : null
}

export function Operation({ operation, cluster }: { operation: OperationItem; cluster: Item<'clusters'> }) {
  const { name, requestedBy, message, remedy, ended, nodes } = operation
  const remaining = useRemaining(operation)
  const planned = remaining.plan?.batches.flatMap((batch) => batch.nodes)
  return (
    <Card
      title={kindOfOperation(operation)}
      badges={<Badge state={stateOfOperation(operation)} />}
      about={
        <>
          {name}
          {requestedBy && ` · requested by ${requestedBy}`} · <a href={`#/operations/${name}`}>Timeline</a>
        </>
      }
      tools={
        <>
          <CancelAction operation={operation} />
          <Recovery operation={operation} cluster={cluster} />
        </>
      }
    >
      <Progress operation={operation} />
      <Outages operation={operation} />
      {ended || remedy ? <Trouble operation={operation} cluster={cluster} /> : <Activity operation={operation} />}
      <List class="rows steps" items={nodes} first={10}>
        {(node) => (
          <NodeSteps
            node={node}
            told={ended || remedy ? message : undefined}
            pods={planned?.find((one) => one.name === node.name)?.pods}
          />
        )}
      </List>
      {remaining.canPlan && <Next {...remaining} begun={nodes} />}
    </Card>
  )
}

/** Says what the operation as a whole does or waits for. The rows of the nodes tell their own waits. */
function Activity({ operation: { message, nodes, ...operation } }: { operation: OperationItem }) {
  const waits = currentWaits({ ...operation, nodes: [] })
  return waits.length > 0 ? <Waits waits={waits} /> : <Remarks lines={nodes.length === 0 && message ? [message] : []} />
}

export function Progress({ operation }: { operation: OperationItem }) {
  const { phase, progress } = operation
  // The total is 0 until the operation has stored its settings and counted the nodes that lack them.
  if (!progress?.total) return null
  const { total, done, inFlight, failed, skipped } = progress
  const others = Object.entries({ 'in progress': inFlight, failed, 'left out': skipped }).filter(
    ([, count]) => count > 0,
  )
  return (
    <div>
      <div class="heading">
        <span>
          <strong>
            {done} of {plural(total, 'node')} done
          </strong>
          {others.map(([what, count]) => `, ${count} ${what}`)}
        </span>
        <TimeLeft operation={operation} />
      </div>
      <progress
        class={phase === 'Failed' ? 'bad' : 'good'}
        aria-label={`Progress of the ${kindOfOperation(operation)}`}
        max={total}
        value={done}
      />
    </div>
  )
}

function TimeLeft({ operation }: { operation: OperationItem }) {
  const { eta, deadline, secondsLeft } = operation
  if (deadline !== undefined && Date.parse(deadline) > now.value)
    return (
      <span class="muted">
        the nodes in progress time out in <Elapsed at={deadline} future />
      </span>
    )
  if (secondsLeft)
    return <span class="muted">about {plural(Math.ceil(secondsLeft / 60), 'minute')} left after the freeze</span>
  if (eta === undefined || timeLeft(operation, now.value) === undefined) return null
  return (
    <span class="muted">
      about <Elapsed at={eta} future /> left
    </span>
  )
}

interface StepsProps {
  readonly node: Node
  /** The message that stands above the nodes. A cause that it gives is not repeated. */
  readonly told: string | undefined
  readonly pods: Parameters<typeof Moves>[0]['pods'] | undefined
}

function NodeSteps({ node, told, pods }: StepsProps) {
  const { name, group, step, since } = node
  const hasStopped = step === 'Failed' || step === 'Skipped'
  const waitingFor = obstacleOf(node) ?? node.summary
  const current = Object.values(STAGES).findIndex((steps) => steps.includes(step))
  const stages = Object.keys(STAGES).map((stage, index) => (
    <li
      key={stage}
      class={index < current ? 'passed' : undefined}
      aria-current={index === current ? 'step' : undefined}
    >
      {index <= current && <Icon name={index < current ? 'check' : 'busy'} />}
      {stage}
    </li>
  ))
  return (
    <>
      <div>
        <strong>{name}</strong>
        <p class="muted">{group}</p>
      </div>
      <div>{current === -1 ? <Badge state={step} /> : <ol class="stages">{stages}</ol>}</div>
      <p class="muted">
        {wordsOf(step)} {hasStopped ? '' : 'for '}
        <Elapsed at={since} />
        {hasStopped && ' ago'}
        {waitingFor && !told?.includes(waitingFor) && <Prose text={`: ${waitingFor}`} />}
      </p>
      {pods && current >= 0 && current <= 1 && <Moves pods={pods} />}
    </>
  )
}

/**
 * The most nodes for which the remaining plan is loaded automatically. A larger operation is planned only on request,
 * because planning tries every eviction.
 */
const MAX_PLANNED_UNASKED = 50

/** Loads the plan for the rest of the operation while that section is open, and reloads it when a node starts or finishes. */
function useRemaining(operation: OperationItem) {
  const { type, progress, cancelRequested, ended } = operation
  const canPlan = (type === 'Rollout' || type === 'Upgrade') && progress !== undefined && !cancelRequested && !ended
  const [asked, setOpen] = useState<boolean>()
  const isOpen = canPlan && (asked ?? progress.total <= MAX_PLANNED_UNASKED)
  const [result, setResult] = useState<{ plan?: Plan; problem?: string }>({})
  useEffect(() => {
    if (!isOpen) return undefined
    let isLatest = true
    planOf(operation).then(
      (plan) => isLatest && setResult({ plan }),
      (error) => isLatest && setResult({ problem: errorMessage(error) }),
    )
    return () => {
      isLatest = false
    }
  }, [isOpen, progress?.done, progress?.inFlight, outage.value])
  return { ...result, canPlan, isOpen, setOpen }
}

function Next({ plan, problem, isOpen, setOpen, begun }: ReturnType<typeof useRemaining> & { begun: readonly Node[] }) {
  // Waits and non-blocking findings are left out, because what delays an eviction now says little about a node that is drained later.
  const batches = plan?.batches
    .map(({ nodes, ...batch }) => ({
      ...batch,
      waitsFor: [],
      nodes: nodes
        .filter(({ name }) => !begun.some((node) => node.name === name))
        .map((node) => ({ ...node, findings: node.findings.filter(({ blocks }) => blocks) })),
    }))
    .filter(({ nodes }) => nodes.length > 0)
  if (batches?.length === 0) return null
  return (
    <details open={isOpen} onToggle={({ currentTarget }) => setOpen(currentTarget.open)}>
      <summary>Next nodes, and where their pods go</summary>
      {problem && <Notice tone="warn">{problem}</Notice>}
      {batches ? <Batches batches={batches} first={3} /> : !problem && <Loading what="the plan" />}
    </details>
  )
}

function planOf(operation: OperationItem): Promise<Plan> {
  const { cluster, type, strategy, overrides, version } = operation
  const params = { name: cluster }
  const { restart, ...scope } = restOfRollout(operation)
  const shared = { ...scope, overrides }
  if (type === 'Upgrade')
    return call('planRolloutOfSettings', { params, body: omitUndefined({ ...shared, type, version }) })
  if (strategy === 'Replace') return call('planRotation', { params, body: omitUndefined(shared) })
  return call('planRolloutOfSettings', { params, body: omitUndefined({ ...shared, restart }) })
}

function CancelDialog({ operation: { name } }: { operation: OperationItem }) {
  const onSubmit = async () => {
    await call('cancelOperation', { params: { name } })
    return `${name} stops after the nodes in progress.`
  }
  return (
    <Dialog title={`Cancel ${name}?`} confirm="Cancel the operation" danger onSubmit={onSubmit}>
      <p>{NODES_IN_PROGRESS} The other nodes stay as they are. To pause instead, freeze the cluster.</p>
    </Dialog>
  )
}

/** The second cancel. It has a dialog of its own, so that two people who both confirm a first cancel give up no node. */
function StopWaitingDialog({ operation: { name } }: { operation: OperationItem }) {
  const onSubmit = async () => {
    await call('cancelOperation', { params: { name }, query: { stopWaiting: 'true' } })
    return `${name} no longer waits for nodes to come back or join.`
  }
  return (
    <Dialog title={`Stop waiting for the nodes of ${name}?`} confirm="Stop waiting" danger onSubmit={onSubmit}>
      <p>
        The operation is cancelled, and waits for its nodes in progress. If you confirm, Kobe gives up on every node
        that has not come back or joined, even if it is only slow. Such a node stays out of service, and the next
        operation takes it first.
      </p>
    </Dialog>
  )
}
