/**
 * Deletes the admission records of principals that have stopped leasing. A policy takes its records with it, but it can outlive
 * any number of identities, and the records of earlier releases have no owner.
 */
import { CONFIG_MAPS } from '../api/builtin/core.ts'
import { Label, OPERATOR_NAME } from '../api/v1alpha1/labels.ts'
import { parseEntries, RECORD_KEY, RECORD_PREFIX } from '../core/lease/admission/record.ts'
import { refOf } from '../kube/client/request-path.ts'
import { ignoreLostRace } from '../kube/errors.ts'
import { fenceOf } from '../kube/fenced-patch.ts'
import type { ControllerDeps } from './deps.ts'

type Deps = Pick<ControllerDeps, 'client' | 'clock' | 'log'>

/** An entry counts against the quota for one minute, so a record this old holds nothing. Also the time between two passes. */
const IDLE_MS = 600_000

export async function sweepAdmissionRecords(deps: Deps, namespace: string, signal: AbortSignal): Promise<void> {
  while (!signal.aborted) {
    await deleteIdle(deps, namespace, signal).catch((error: unknown) => {
      if (!signal.aborted) deps.log.warn({ err: error }, 'cannot delete idle admission records; trying again later')
    })
    await deps.clock.after(IDLE_MS, signal)
  }
}

async function deleteIdle({ client, clock }: Deps, namespace: string, signal: AbortSignal): Promise<void> {
  const { items } = await client.list(CONFIG_MAPS, { namespace, labelSelector: `${Label.managedBy}=${OPERATOR_NAME}` })
  const idle = items.filter(
    ({ metadata, data }) =>
      metadata.name.startsWith(RECORD_PREFIX) &&
      parseEntries(data?.[RECORD_KEY]).every(({ at }) => clock.now() - at >= IDLE_MS),
  )
  for (const record of idle) {
    if (signal.aborted) return
    // The fence keeps a record in which a lease has been admitted since.
    await ignoreLostRace(() => client.delete(CONFIG_MAPS, refOf(record), fenceOf(record)))
  }
}
