/** The state and helpers that starting, resuming and aborting a run of `kobe node maintain` or `retire` share. */

import type { Node } from '../../../../api/builtin/node.ts'
import { remedyFor } from '../../../../api/causes.ts'
import { Label } from '../../../../api/v1alpha1/labels.ts'
import { NodeReason } from '../../../../api/v1alpha1/node-reasons.ts'
import { asTyped } from '../../../../base/shell-quoted.ts'
import { someOf } from '../../../../base/some-of.ts'
import { idleFacts } from '../../../../controllers/cluster/members.ts'
import { describeOutcome, hasSucceeded, mayStillRun } from '../../../../core/maintain/command-stage.ts'
import { isSuspectOfRun } from '../../../../core/maintain/node-changes.ts'
import { staysCordoned } from '../../../../core/maintain/plan-run-end.ts'
import { isFinished, type RunRecord } from '../../../../core/maintain/record.ts'
import { describeRequest, type RunRequests } from '../../../../core/maintain/requests.ts'
import { isRetired } from '../../../../core/maintain/retired-nodes.ts'
import { awaitsUncordon } from '../../../../core/nodes/neighbours/guards.ts'
import { systemClock } from '../../../../kube/clock.ts'
import { isKubeError } from '../../../../kube/errors.ts'
import type { UnreleasedNode } from '../../../../runs/node-marks.ts'
import type { RunLock } from '../../../../runs/run-lock.ts'
import type { RunNotifier } from '../../../../runs/run-notifier.ts'
import type { CommandContext } from '../../../define-command.ts'
import type { UserCluster } from '../../../host/user-cluster.ts'
import { requireYes } from '../../../terminal/choose.ts'
import { EXIT, UserError, usageError } from '../../../user-error.ts'
import type { MaintainRequest } from './request.ts'
import { parseUntil } from './until-option.ts'

export interface Session {
  readonly context: CommandContext
  readonly request: MaintainRequest
  readonly cluster: UserCluster
  readonly lock: RunLock
  readonly notifier: RunNotifier
  /** The controller that, when aborted, ends all requests to the cluster, and any credential plugin that is waiting for a login. */
  readonly closing: AbortController
}

export const isText = ({ format }: CommandContext): boolean => format !== 'json' && format !== 'yaml'

export const refusal = (message: string, why: string | undefined, fix: string, run?: string): UserError =>
  new UserError(message, { why, fix, run, exitCode: EXIT.refused })

/** Returns the request with `--until` read by the API server's clock, which is not known yet when the options are checked. */
export const onServerClock = (request: MaintainRequest, { clock }: UserCluster): MaintainRequest => ({
  ...request,
  until: parseUntil(request.given.until, clock.fromLocal(request.givenAt)),
})

export async function takeLock({ context: { signal, output }, lock }: Session): Promise<void> {
  if (lock.wasAcquired) return
  const holder = await lock.acquire(signal, (name) =>
    output.hint(`${name} has the lock; waiting to see whether it is still running`),
  )
  refuseLiveRun(holder)
}

export function refuseLiveRun(holder: string | undefined): void {
  if (holder !== undefined)
    throw refusal(
      'another run is working on this cluster',
      `${holder} holds the lock`,
      'wait until it has ended; with --context, `kobe node status` shows it, and `kobe node cancel` stops it',
    )
}

export function refuseFrozen({ freezes }: RunRequests): void {
  if (freezes.length > 0)
    throw refusal(
      'runs are frozen in this cluster',
      freezes.map((freeze) => `frozen ${describeRequest(freeze)}`).join('; '),
      'ask whoever froze it to run `kobe node unfreeze` with --context; nothing was changed',
    )
}

export async function requireConsent({ context, request }: Session, question: string): Promise<void> {
  if (request.isConfirmed) return
  if (context.ask === undefined)
    throw usageError('nothing was changed, because there is no terminal to ask on', 'add --yes, before any `--`')
  await requireYes(context, question)
}

const ATTEMPTS = 5
const RETRY_MS = 300

/**
 * Retries the final writes of a run, which no controller would repeat. They can fail because a Node has changed or a
 * token has expired. While the lock is held, conflicts are retried without limit, and other API errors for up to
 * `ATTEMPTS` attempts.
 */
export async function withRetries<T>({ lock }: Session, act: () => Promise<T>): Promise<T> {
  for (let attempt = 1; ; attempt += 1) {
    try {
      return await act()
    } catch (error) {
      const mayPass = isKubeError(error, 'Conflict') || (isKubeError(error) && attempt < ATTEMPTS)
      if (!mayPass || !lock.isHeld) throw error
      await systemClock.after(RETRY_MS)
    }
  }
}

export const unreleasedError = ({ request }: Session, nodes: readonly UnreleasedNode[]): UserError =>
  new UserError(`the cluster does not let Kobe remove its marks from ${someOf(nodes.map(({ node }) => node))}`, {
    why: nodes[0]?.why,
    code: 'UnfinishedRun',
    fix: `${remedyFor(NodeReason.NodeWriteRefused)}; then run \`kobe node ${request.verb} ${request.verb === 'retire' && request.mode !== 'abort' ? '--resume' : '--abort'}\``,
    exitCode: EXIT.operationFailed,
  })

export interface CordonedNode {
  readonly node: string
  readonly why: string
  /** Set if Kobe also keeps the node out of the load balancers. */
  readonly isExcluded?: true
}

/** Returns the options that end a printed kubectl command, so that it reaches the run's cluster and not the current one. */
export const clusterWords = ({ clusterOptions }: Pick<MaintainRequest, 'clusterOptions'>): string =>
  clusterOptions.map((word) => ` ${asTyped(word)}`).join('')

export function cordonedNodes(
  nodes: readonly Node[],
  record: RunRecord | undefined,
  request: MaintainRequest,
): CordonedNode[] {
  return nodes
    .filter(
      (node) =>
        staysCordoned(node, record) ||
        isSuspectOfRun(node) ||
        (node.spec?.unschedulable && !record?.options.retirement && record?.commands.has(node.metadata.name)),
    )
    .map((node) => ({
      node: node.metadata.name,
      why: whyCordoned(node, record, request),
      ...(staysExcluded(node, record) && { isExcluded: true }),
    }))
}

function staysExcluded(node: Node, record: RunRecord | undefined): boolean {
  const facts = idleFacts(node)
  return (
    facts.guards?.loadBalancers === 'ours' &&
    (staysCordoned(node, record) || isSuspectOfRun(node) || awaitsUncordon(facts))
  )
}

function whyCordoned(node: Node, record: RunRecord | undefined, request: MaintainRequest): string {
  const { name } = node.metadata
  const command = record?.commands.get(name)
  if (isSuspectOfRun(node) && !staysCordoned(node, record))
    return record?.options.retirement ? 'moved pods have failed on it' : 'its command has probably broken it'
  if (command === undefined) return 'there is no record of its command'
  if (isFinished(command) && isRetired(node)) return 'it is done, but `kobe node retire` has retired it'
  if (isFinished(command))
    return `it is done, but Kobe removes only its own cordons, so no pod has tried it yet; use \`kubectl uncordon ${name}${clusterWords(request)}\``
  if (hasSucceeded(command)) return `${describeOutcome(command)}, but the run has not seen it come back healthy`
  return describeOutcome(command) + (mayStillRun(command) ? '; its work may still be going on' : '')
}

export const describeCordoned = ({ node, why }: CordonedNode): string => `${node} stays cordoned: ${why}`

export function printCordoned(session: Session, cordoned: readonly CordonedNode[]): void {
  for (const one of cordoned) session.context.output.say('', describeCordoned(one))
  printExcluded(session, cordoned)
}

export function printExcluded({ context: { output }, request }: Session, cordoned: readonly CordonedNode[]): void {
  const names = cordoned.flatMap(({ node, isExcluded }) => (isExcluded ? node : []))
  if (names.length === 0) return
  const subject = names.length === 1 ? `${names[0]} also stays` : `${someOf(names)} also stay`
  output.say('', `${subject} out of the load balancers. If you uncordon a node by hand, remove its label too:`)
  output.line(`  kubectl label node ${names.join(' ')} \\`)
  output.line(`    ${Label.excludeFromLoadBalancers}-${clusterWords(request)}`)
}
