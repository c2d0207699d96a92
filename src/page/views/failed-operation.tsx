/** Shows an operation that has failed, was cancelled or is frozen: why it stopped, and how to continue or go back. */

import type { ComponentChildren } from 'preact'
import { DOWN, withoutCodes } from '../../api/causes.ts'
import { remedyOf } from '../../api/remedy.ts'
import { errorMessage } from '../../base/error-message.ts'
import { restOfRollout, whyNotResumable } from '../../client/resume-rollout.ts'
import type { Item } from '../live.ts'
import { Action, type Submission } from '../parts/dialog.tsx'
import { Notice } from '../parts/layout.tsx'
import { canStart, type Plan, PlanPreview } from '../parts/plan.tsx'
import { PreviewDialog } from '../parts/preview-dialog.tsx'
import { Prose, Sentence } from '../parts/prose.tsx'
import { call } from '../session.ts'
import { describeFreeze, unfreeze } from './freeze.tsx'

type ClusterItem = Item<'clusters'>
type OperationItem = Item<'operations'>
type FormerSettings = NonNullable<NonNullable<OperationItem['result']>['formerSettings']>[number]

interface Props {
  readonly operation: OperationItem
  readonly cluster: ClusterItem
}

const GO_BACK = 'Go back'

/** Returns true if a cancellation has left some nodes of a rollout changed and others not, or its new settings unapplied. */
const isCutShort = ({ phase, refused, type, progress }: OperationItem): boolean =>
  phase === 'Cancelled' && !refused && type === 'Rollout' && progress !== undefined && progress.done < progress.total

/** Returns the cluster's last operation if it has failed or was cut short, until another operation starts on the cluster. */
export function stoppedOperation(
  { operation, lastOperation }: ClusterItem,
  operations: readonly OperationItem[],
): OperationItem | undefined {
  const last = operation === undefined ? operations.find(({ name }) => name === lastOperation?.name) : undefined
  return last && (last.phase === 'Failed' || isCutShort(last)) ? last : undefined
}

export const mayResume = ({ may }: ClusterItem, stopped: OperationItem | undefined): boolean =>
  stopped?.ended === true && may.includes('rollout') && whyNotResumable(stopped) === undefined

/** Returns the settings to which this user can take the cluster back. */
const wayBack = ({ result, hold }: OperationItem, { may }: ClusterItem): FormerSettings[] | undefined =>
  may.includes('set') && may.includes('rollout') ? (result ?? hold)?.formerSettings : undefined

/**
 * Returns the remedy with the names of the buttons that stand beside it. The server's remedy names commands, and is
 * kept for a user who has no button.
 */
export function nextStep(operation: OperationItem, cluster: ClusterItem): string | undefined {
  const { remedy, phase } = operation
  const back = wayBack(operation, cluster) && `choose ${GO_BACK}`
  const resume = mayResume(cluster, operation) && 'choose Resume'
  const either = (...steps: (string | false | undefined)[]): string => steps.filter(Boolean).join('; or ')
  if (isCutShort(operation)) return either(resume, back) || undefined
  const advice = remedyOf(operation)?.advice
  const onward = phase === 'Frozen' ? mayUnfreeze(cluster) && 'choose Unfreeze' : resume
  return remedy && advice && onward ? either(`${advice}, then ${onward}`, back) : remedy
}

const mayUnfreeze = ({ freezes, may }: ClusterItem): boolean => freezes !== undefined && may.includes('rollout')

/** Says why an operation has stopped or is frozen, and what to do next. */
export function Trouble({ operation, cluster }: Props) {
  const { phase, message = '', result } = operation
  const next = nextStep(operation, cluster)
  // The result's cause leaves out the outages, which stand beside this notice.
  const cause = (phase === 'Frozen' && describeFreeze(cluster)) || withoutCodes(result?.cause ?? message)
  const alarms = (result?.headline?.split('. ') ?? []).filter((one) => !one.startsWith(DOWN) && !cause.includes(one))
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
  const former = wayBack(operation, cluster)
  const GoBack = former?.some(({ image }) => image) ? RotateBackDialog : GoBackDialog
  return (
    <>
      {former && <Action label={GO_BACK} dialog={<GoBack operation={operation} cluster={cluster} former={former} />} />}
      {mayResume(cluster, operation) && (
        <Action label="Resume" primary dialog={<ResumeDialog operation={operation} />} />
      )}
    </>
  )
}

interface RolloutProps {
  readonly cluster: string
  readonly body: ReturnType<typeof restOfRollout>
  readonly title: string
  readonly confirm: string
  readonly children: ComponentChildren
}

const PlannedRollout = ({ cluster, body, children, ...texts }: RolloutProps) => (
  <PreviewDialog
    {...texts}
    wide
    read={() => call('planRolloutOfSettings', { params: { name: cluster }, body })}
    canConfirm={canStart}
    onConfirm={async ({ digest = '' }, { idempotencyKey }) => {
      const request = { ...body, cluster, type: 'Rollout', idempotencyKey, planDigest: digest } as const
      return `${(await call('createOperation', { body: request })).name} has started.`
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

const ResumeDialog = ({ operation }: { operation: OperationItem }) => (
  <PlannedRollout
    cluster={operation.cluster}
    body={restOfRollout(operation)}
    title={`Resume the rollout of ${operation.cluster}?`}
    confirm="Resume"
  >
    {operation.phase === 'Failed' && (
      <Notice tone="warn">
        <Prose
          text={`The rollout will fail again unless this is repaired: ${withoutCodes(operation.result?.summary ?? operation.message ?? '')}`}
        />
      </Notice>
    )}
    <p>A new rollout continues with the same nodes and limits. It skips the nodes that are done.</p>
  </PlannedRollout>
)

interface GoBackProps extends Props {
  readonly former: FormerSettings[]
}

const GoBackDialog = ({ operation: { cluster }, former }: GoBackProps) => (
  <PlannedRollout
    cluster={cluster}
    body={{
      groups: former.map(({ group }) => group),
      settings: Object.fromEntries(former.map(({ group, ...settings }) => [group, settings])),
    }}
    title={`Return ${cluster} to its former settings?`}
    confirm={GO_BACK}
  >
    <p>
      Kobe stores the settings that the nodes had before, and rolls the changed nodes back to them. A disk that has
      grown keeps its size.
    </p>
  </PlannedRollout>
)

/** A rotation has one image, so groups that had another one are left for a rotation of their own. */
function RotateBackDialog({ operation: { cluster, phase }, cluster: shown, former }: GoBackProps) {
  const image = former.find((one) => one.image)?.image ?? ''
  const params = { name: cluster }
  const body = { image, groups: former.filter((one) => one.image === image).map(({ group }) => group) }
  const onConfirm = async ({ digest = '' }: Plan, { idempotencyKey }: Submission) => {
    const { name } = await call('rotateCluster', { params, body: { ...body, idempotencyKey, planDigest: digest } })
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
      read={() => call('planRotation', { params, body })}
      canConfirm={({ refused }) => refused === undefined}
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
