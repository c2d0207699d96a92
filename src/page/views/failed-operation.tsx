/** Shows a cluster's last operation if it has failed: why it stopped, and how to continue. */
import type { ComponentChildren } from 'preact'
import { withoutCodes } from '../../api/causes.ts'
import { remedyOf } from '../../api/remedy.ts'
import { restOfRollout, whyNotResumable } from '../../client/resume-rollout.ts'
import type { Item } from '../live.ts'
import { Action } from '../parts/dialog.tsx'
import { Notice } from '../parts/layout.tsx'
import { canStart, PlanPreview } from '../parts/plan.tsx'
import { PreviewDialog } from '../parts/preview-dialog.tsx'
import { Prose, Sentence } from '../parts/prose.tsx'
import { call } from '../session.ts'

type ClusterItem = Item<'clusters'>
type OperationItem = Item<'operations'>
type FormerSettings = NonNullable<NonNullable<OperationItem['result']>['formerSettings']>[number]

interface Props {
  readonly operation: OperationItem
  readonly cluster: ClusterItem
}

const GO_BACK = 'Go back'

/** Returns the cluster's last operation if it failed, until another operation starts on the cluster. */
export function failedOperation(
  { operation, lastOperation }: ClusterItem,
  operations: readonly OperationItem[],
): OperationItem | undefined {
  if (operation !== undefined) return undefined
  return operations.find(({ name, phase }) => name === lastOperation?.name && phase === 'Failed')
}

export const mayResume = ({ may }: ClusterItem, failed: OperationItem | undefined): boolean =>
  failed !== undefined && may.includes('rollout') && whyNotResumable(failed) === undefined

/**
 * Returns the remedy with the names of the buttons that stand beside it. The server's remedy names commands, and is
 * kept for a user who has no button.
 */
function nextStep(operation: OperationItem, { may }: ClusterItem): string | undefined {
  const { remedy, phase, result } = operation
  const advice = remedyOf(operation)?.advice
  const isResumable = phase === 'Failed' && whyNotResumable(operation) === undefined
  if (!remedy || !advice || !may.includes('rollout') || (phase !== 'Frozen' && !isResumable)) return remedy
  const back = result?.formerSettings && may.includes('set') ? `; or choose ${GO_BACK}` : ''
  return `${advice}, then choose ${phase === 'Frozen' ? 'Unfreeze' : 'Resume'}${back}`
}

/** Says why an operation has failed or is frozen, and what to do next. */
export function Trouble({ operation, cluster }: Props) {
  const next = nextStep(operation, cluster)
  return (
    <Notice tone={operation.ended ? 'bad' : 'warn'}>
      <p>
        <Sentence text={withoutCodes(operation.message ?? '')} />
      </p>
      {next && (
        <p>
          <Sentence text={`Next: ${next}`} />
        </p>
      )}
    </Notice>
  )
}

/** The buttons that continue a failed rollout, or take its change of settings back. */
export function Recovery({ operation, cluster }: Props) {
  const former = cluster.may.includes('set') ? operation.result?.formerSettings : undefined
  return (
    <>
      {former && <Action label={GO_BACK} dialog={<GoBackDialog operation={operation} former={former} />} />}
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
    <Notice tone="warn">
      <Prose
        text={`The rollout will fail again unless this is repaired: ${withoutCodes(operation.result?.summary ?? operation.message ?? '')}`}
      />
    </Notice>
    <p>A new rollout continues with the same nodes and limits. It skips the nodes that are done.</p>
  </PlannedRollout>
)

const GoBackDialog = ({ operation: { cluster }, former }: { operation: OperationItem; former: FormerSettings[] }) => (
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
      Kobe stores the settings that the unchanged nodes still have, and rolls the changed nodes back to them. A disk
      that has grown keeps its size.
    </p>
  </PlannedRollout>
)
