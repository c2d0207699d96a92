/** Shows an operation that has failed, was cancelled or is frozen: why it stopped, and how to continue or go back. */

import type { ComponentChildren } from 'preact'
import { DOWN, withoutCodes } from '../../api/causes.ts'
import { remedyOf, resumeCommand } from '../../api/remedy.ts'
import { errorMessage } from '../../base/error-message.ts'
import { omitUndefined } from '../../base/omit-undefined.ts'
import type { Input } from '../../client/operations.ts'
import { paceOf, restOfRollout } from '../../client/resume-rollout.ts'
import { describeSettings, type FormerSettings } from '../../wording/describe-settings.ts'
import type { Item } from '../live.ts'
import { Action, type Submission } from '../parts/dialog.tsx'
import { Notice } from '../parts/layout.tsx'
import { enteredLimit, LimitField } from '../parts/limit-field.tsx'
import { describeStart, type Plan, PlanPreview } from '../parts/plan.tsx'
import { PreviewDialog } from '../parts/preview-dialog.tsx'
import { Sentence } from '../parts/prose.tsx'
import { call } from '../session.ts'
import { describeFreeze, unfreeze } from './freeze.tsx'

type ClusterItem = Item<'clusters'>
type OperationItem = Item<'operations'>

interface Props {
  readonly operation: OperationItem
  readonly cluster: ClusterItem
}

const GO_BACK = 'Go back'

/** Returns true if the operation's phase is Succeeded, although nodes that it was to change are left. */
export const hasLeftNodesOut = ({ phase, progress, result }: Omit<OperationItem, 'may'>): boolean =>
  phase === 'Succeeded' && Boolean(progress?.skipped || result?.leftOut)

/** Nodes that only wait for the next maintenance window need nobody, so their operation does not count. */
const hasLeftWork = (operation: OperationItem): boolean =>
  hasLeftNodesOut(operation) && operation.result?.leftOut?.every(({ reason }) => reason === 'WindowClosed') !== true

/** Returns the cluster's last operation if it has failed, was cut short or left nodes out, until another operation starts on the cluster. */
export function stoppedOperation(
  { operation, lastOperation }: ClusterItem,
  operations: readonly OperationItem[],
): OperationItem | undefined {
  const last = operation === undefined ? operations.find(({ name }) => name === lastOperation?.name) : undefined
  return last && (last.phase === 'Failed' || last.recovery?.cutShort || hasLeftWork(last)) ? last : undefined
}

/**
 * Returns the remedy with the names of the buttons that stand beside it. The server's remedy names commands, and is
 * kept for a user who has no button.
 */
export function nextStep(operation: OperationItem, cluster: ClusterItem): string | undefined {
  const { remedy, phase, may, recovery } = operation
  const [back, resume] = [choose(GO_BACK, may.includes('goBack')), choose('Resume', may.includes('resume'))]
  const finish = resume || `run \`${resumeCommand(operation)}\` to finish it`
  if (recovery?.cutShort) return back || resume ? either(finish, back) : remedy
  if (hasLeftWork(operation)) return `remove the cause, then ${finish}`
  const advice = remedyOf(operation)?.advice
  const onward = phase === 'Frozen' ? choose('Unfreeze', mayUnfreeze(cluster)) : resume
  return remedy && advice && onward ? either(`${advice}, then ${onward}`, back) : remedy
}

const choose = (button: string, isShown: boolean): string | undefined => (isShown ? `choose ${button}` : undefined)

const either = (...steps: (string | undefined)[]): string => steps.filter(Boolean).join('; or ')

const mayUnfreeze = ({ freezes, may }: ClusterItem): boolean => freezes !== undefined && may.includes('rollout')

/** Says why an operation has stopped or is frozen, and what to do next. */
export function Trouble({ operation, cluster }: Props) {
  const { phase, message = '', result } = operation
  const next = nextStep(operation, cluster)
  // The result's cause leaves out the outages, which stand beside this notice.
  const cause = (phase === 'Frozen' && describeFreeze(cluster)) || withoutCodes(result?.cause ?? message)
  // Without a cause, the message is shown, and that already has what the headline says.
  const headline = result?.cause && result.headline
  const alarms = (headline?.split('. ') ?? []).filter((one) => !one.startsWith(DOWN) && !cause.includes(one))
  return (
    <Notice tone={phase === 'Failed' ? 'bad' : 'warn'}>
      <p>
        <Sentence text={[...alarms, cause].join('. ')} />
      </p>
      {next && (
        <p>
          <Sentence text={`Next: ${next}`} />
        </p>
      )}
    </Notice>
  )
}

/** The buttons that continue a stopped rollout, or take its change of settings back. */
export function Recovery({ operation, cluster }: Props) {
  const former = operation.may.includes('goBack') ? operation.recovery?.goBack : undefined
  const GoBack = former?.some(({ image }) => image) ? RotateBackDialog : GoBackDialog
  return (
    <>
      {former && <Action label={GO_BACK} dialog={<GoBack operation={operation} cluster={cluster} former={former} />} />}
      {operation.may.includes('resume') && (
        <Action label="Resume" primary dialog={<ResumeDialog operation={operation} cluster={cluster} />} />
      )}
    </>
  )
}

/** Returns the request with the limit that the user has entered, if any. */
const withLimit = <Body extends object>(body: Body, field: Submission['field']): Body => ({
  ...body,
  ...omitUndefined<{ maxUnavailable?: number | string }>({ maxUnavailable: enteredLimit(field) }),
})

/** Shows the request's own limit as the default, or else the limits that its groups of workers have. */
function Limit({ cluster, body: { groups, maxUnavailable } }: Pick<RolloutProps, 'cluster' | 'body'>) {
  const workers = cluster.groups.filter(({ name, type }) => type === 'worker' && groups?.includes(name) !== false)
  const stored = new Set(workers.flatMap((group) => group.maxUnavailable ?? []))
  return <LimitField otherwise={maxUnavailable ?? [...stored].join(' or ')} />
}

interface RolloutProps {
  readonly cluster: ClusterItem
  readonly body: ReturnType<typeof restOfRollout>
  readonly title: string
  readonly confirm: string
  readonly children: ComponentChildren
}

const canConfirm = ({ canStart }: Plan): boolean => canStart === true

const PlannedRollout = ({ cluster, body, children, ...texts }: RolloutProps) => (
  <PreviewDialog
    {...texts}
    wide
    fields={<Limit cluster={cluster} body={body} />}
    read={(field) => call('planRolloutOfSettings', { params: { name: cluster.name }, body: withLimit(body, field) })}
    canConfirm={canConfirm}
    onConfirm={async (plan, { field, idempotencyKey }) => {
      const request = {
        ...withLimit(body, field),
        cluster: cluster.name,
        type: 'Rollout',
        idempotencyKey,
        planDigest: plan.digest ?? '',
      } as const
      return describeStart(await call('createOperation', { body: request }), plan)
    }}
  >
    {(plan) => (
      <>
        {children}
        <PlanPreview plan={plan} />
      </>
    )}
  </PreviewDialog>
)

const ResumeDialog = ({ operation, cluster }: Props) => (
  <PlannedRollout
    cluster={cluster}
    body={restOfRollout(operation)}
    title={`Resume the rollout of ${operation.cluster}?`}
    confirm="Resume"
  >
    <p>
      A new rollout continues with the same nodes and limits. It skips the nodes that are done.
      {operation.phase === 'Failed' && ' Repair the cause of the failure first, or it fails again.'}
    </p>
  </PlannedRollout>
)

interface GoBackProps extends Props {
  readonly former: FormerSettings[]
}

const GoBackDialog = ({ operation, cluster, former }: GoBackProps) => (
  <PlannedRollout
    cluster={cluster}
    body={{
      ...paceOf(operation),
      groups: former.map(({ group }) => group),
      settings: Object.fromEntries(former.map(({ group, ...settings }) => [group, settings])),
    }}
    title={`Return ${cluster.name} to ${describeSettings(former)}?`}
    confirm={GO_BACK}
  >
    <p>
      Kobe stores these settings, which are the last that worked, and rolls the changed nodes back to them. A disk that
      has grown keeps its size.
    </p>
  </PlannedRollout>
)

/** A rotation has one image, so groups that had another one are left for a rotation of their own. */
function RotateBackDialog({ operation, operation: { cluster, phase }, cluster: shown, former }: GoBackProps) {
  const image = former.find((one) => one.image)?.image ?? ''
  const params = { name: cluster }
  const groups = former.filter((one) => one.image === image).map(({ group }) => group)
  const body = omitUndefined<Input<'planRotation'>['body']>({
    ...paceOf(operation),
    maxSurge: operation.maxSurge,
    image,
    groups,
  })
  const onConfirm = async ({ digest = '' }: Plan, { field, idempotencyKey }: Submission) => {
    const { name } = await call('rotateCluster', {
      params,
      body: { ...withLimit(body, field), idempotencyKey, planDigest: digest },
    })
    // The freeze is lifted last. Otherwise the failed rotation would go on with its image.
    const stays = (error: unknown) => ({ frozen: errorMessage(error) })
    const { frozen } = phase === 'Frozen' ? await unfreeze(shown).catch(stays) : {}
    return frozen === undefined
      ? `${name} has started.`
      : `${name} waits, because the cluster is still frozen: ${frozen}`
  }
  return (
    <PreviewDialog
      title={`Return ${cluster} to the image ${image}?`}
      confirm={GO_BACK}
      wide
      fields={<Limit cluster={shown} body={body} />}
      read={(field) => call('planRotation', { params, body: withLimit(body, field) })}
      canConfirm={canConfirm}
      onConfirm={onConfirm}
    >
      {(plan) => (
        <>
          <p>
            Kobe stores the former image, and replaces the nodes that have another one.
            {phase === 'Frozen' && ' This ends the frozen rotation, and lifts its freeze and your own.'}
          </p>
          <PlanPreview
            plan={
              phase === 'Frozen' ? { ...plan, notes: plan.notes.filter(({ reason }) => reason !== 'Frozen') } : plan
            }
          />
        </>
      )}
    </PreviewDialog>
  )
}
