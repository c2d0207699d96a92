/** Asks the cluster who the user is and, before a run changes anything, whether they may do all that it needs. */

import { formatTimestamp } from '../api/timestamp.ts'
import type { MakeRoom } from '../api/v1alpha1/make-room.ts'
import { omitUndefined } from '../base/omit-undefined.ts'
import { plural } from '../base/plural.ts'
import { describeRefusal, tryPlaceholder } from '../controllers/node-operation/placeholders.ts'
import type { Right } from '../core/doctor/rights.ts'
import { RunError, refusal } from '../core/maintain/maintain-request.ts'
import type { RunPart } from '../core/maintain/record/record.ts'
import { describeRight, roomRights } from '../core/maintain/start/rights.ts'
import { ifKubeError } from '../kube/errors.ts'
import { deniedRights } from '../operator/doctor/examination.ts'
import type { RunCluster } from './caller.ts'
import type { Session } from './session.ts'

export const GRANT_RIGHTS = 'use an account with the roles in deploy/rbac/maintain.yaml'

export async function requireRights({ cluster, caller }: Session, rights: readonly Right[]): Promise<void> {
  const denied = await deniedRights(cluster.client, rights, { signal: caller.cancel })
  if (denied.length === 0) return
  const reasons = [...new Set(denied.flatMap(({ reason }) => reason || []))].slice(0, 1)
  throw new RunError('Denied', `the user of context ${cluster.context} lacks ${plural(denied.length, 'right')}`, {
    why: [`it may not ${denied.map(describeRight).join(', ')}`, ...reasons].join('; the cluster says: '),
    fix: reasons.length === 0 ? GRANT_RIGHTS : `${GRANT_RIGHTS}, unless that reason is a rule which no role lifts`,
  })
}

export async function requirePlaceholders(session: Session, room: MakeRoom | undefined): Promise<void> {
  if (room === undefined) return
  await requireRights(session, roomRights(room))
  await tryPlaceholder(session.cluster.client, room, session.cluster.clock.now()).catch((error: unknown) => {
    throw refusal('no room can be made', describeRefusal(error), 'remove the cause, or choose another --room-namespace')
  })
}

/** Returns the name under which the cluster knows the user. It comes from a SelfSubjectReview, which needs Kubernetes 1.28 or later. */
export async function askUser(
  { client, context }: Pick<RunCluster, 'client' | 'context'>,
  signal: AbortSignal,
): Promise<string> {
  const review = { apiVersion: 'authentication.k8s.io/v1', kind: 'SelfSubjectReview' }
  const path = `/apis/${review.apiVersion}/selfsubjectreviews`
  const answer = await client.raw('POST', path, review, { signal }).catch(ifKubeError())
  const user = (answer as { status?: { userInfo?: { username?: string } } } | undefined)?.status?.userInfo?.username
  return user ?? `the user of context ${context}`
}

/** Returns the part of the run that this process is about to begin. */
export async function newPart({ cluster, caller, request }: Session): Promise<RunPart> {
  return omitUndefined<RunPart>({
    startedAt: formatTimestamp(cluster.clock.now()),
    user: await askUser(cluster, caller.cancel),
    host: caller.host,
    reason: request.options.reason,
    overrides: request.overrideWords.length > 0 ? request.overrideWords : undefined,
  })
}
