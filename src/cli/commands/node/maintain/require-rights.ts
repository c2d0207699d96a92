/** Checks, before a run changes anything, that the user may do all that it needs. */

import type { MakeRoom } from '../../../../api/v1alpha1/make-room.ts'
import { plural } from '../../../../base/plural.ts'
import { describeRefusal, tryPlaceholder } from '../../../../controllers/node-operation/placeholders.ts'
import type { Right } from '../../../../core/doctor/rights.ts'
import { describeRight, roomRights } from '../../../../core/maintain/rights.ts'
import { deniedRights } from '../../../../operator/doctor/examination.ts'
import { EXIT, UserError } from '../../../user-error.ts'
import { refusal, type Session } from './session.ts'

export const GRANT_RIGHTS = 'use an account with the roles in deploy/rbac/maintain.yaml'

export async function requireRights(
  { cluster, context: { signal } }: Session,
  rights: readonly Right[],
): Promise<void> {
  const denied = await deniedRights(cluster.client, rights, { signal })
  if (denied.length === 0) return
  const reasons = [...new Set(denied.flatMap(({ reason }) => reason || []))].slice(0, 1)
  throw new UserError(`the user of context ${cluster.context} lacks ${plural(denied.length, 'right')}`, {
    why: [`it may not ${denied.map(describeRight).join(', ')}`, ...reasons].join('; the cluster says: '),
    fix: reasons.length === 0 ? GRANT_RIGHTS : `${GRANT_RIGHTS}, unless that reason is a rule which no role lifts`,
    exitCode: EXIT.auth,
  })
}

export async function requirePlaceholders(session: Session, room: MakeRoom | undefined): Promise<void> {
  if (room === undefined) return
  await requireRights(session, roomRights(room))
  await tryPlaceholder(session.cluster.client, room, session.cluster.clock.now()).catch((error: unknown) => {
    throw refusal('no room can be made', describeRefusal(error), 'remove the cause, or choose another --room-namespace')
  })
}
