/** Shows a cluster's last operation if it has failed: why it stopped, and how to continue. */
import { withoutCodes } from '../../api/causes.ts'
import { restOfRollout, whyNotResumable } from '../../client/resume-rollout.ts'
import type { Item } from '../live.ts'
import { Action } from '../parts/dialog.tsx'
import { Notice } from '../parts/layout.tsx'
import { canStart, PlanPreview } from '../parts/plan.tsx'
import { PreviewDialog } from '../parts/preview-dialog.tsx'
import { Sentence } from '../parts/prose.tsx'
import { call } from '../session.ts'

type ClusterItem = Item<'clusters'>
type OperationItem = Item<'operations'>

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

/** Says why an operation has failed or is frozen. The server computes the remedy, so that the page and the commands agree. */
export const Trouble = ({ operation: { ended, message = '', remedy } }: { operation: OperationItem }) => (
  <Notice tone={ended ? 'bad' : 'warn'}>
    <p>
      <Sentence text={withoutCodes(message)} />
    </p>
    {remedy && (
      <p>
        <Sentence text={`Next: ${remedy}`} />
      </p>
    )}
  </Notice>
)

export const Resume = ({ operation }: { operation: OperationItem }) => (
  <Action label="Resume" primary dialog={<ResumeDialog operation={operation} />} />
)

function ResumeDialog({ operation }: { operation: OperationItem }) {
  const { cluster } = operation
  const body = restOfRollout(operation)
  return (
    <PreviewDialog
      title={`Resume the rollout of ${cluster}?`}
      confirm="Resume"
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
          <p>A new rollout continues with the same nodes and limits. It skips the nodes that are done.</p>
          <PlanPreview plan={plan} />
        </>
      )}
    </PreviewDialog>
  )
}
