/** Finds out whether a request starts a run or continues the one that the cluster has. */

import type { MaintainRequest } from '../core/maintain/maintain-request.ts'
import {
  asScheduledResume,
  isRepeatable,
  otherProgramWarning,
  refuseOtherChange,
  refuseOtherCommand,
} from '../core/maintain/prepare.ts'
import { observePresence } from './run-lock.ts'
import { readRun, type StoredRun } from './run-store.ts'
import { refuseFrozen, refuseLiveRun, type Session, takeLock } from './session.ts'

/** Refuses the request if another run is alive, or if runs are frozen. A request that may change the unfinished run takes the lock. */
async function requireFreeCluster(session: Session, changesRun: boolean): Promise<void> {
  const { request, cluster, caller, lock } = session
  if (changesRun) await takeLock(session)
  const { clock } = cluster
  const presence = changesRun ? undefined : await observePresence(cluster.client, { clock, signal: caller.cancel })
  refuseLiveRun(presence?.live)
  if (request.mode !== 'abort') refuseFrozen((presence ?? lock).requests)
}

/** Reads the unfinished run, under the lock if the request may change it, and decides whether the request continues it. */
export async function findRun(session: Session): Promise<[MaintainRequest, StoredRun | undefined]> {
  const { request, cluster, caller } = session
  const mayResume = request.mode === 'start' && isRepeatable(request) && (await readRun(cluster.client)) !== undefined
  await requireFreeCluster(session, (request.mode !== 'start' || mayResume) && !request.isDryRun)
  const stored = await readRun(cluster.client)
  refuseOtherCommand(request, stored)
  if (stored && request.mode === 'resume' && request.options.change) refuseOtherChange(request, stored)
  if (!mayResume || stored === undefined) return [request, stored]
  const resumed = asScheduledResume(request, stored)
  caller.say('Info', `Continuing the run that began at ${stored.record?.startedAt}.`)
  const warning = otherProgramWarning(request, stored)
  if (warning !== undefined) caller.say('Warning', `warning: ${warning}`)
  return resumed
}
