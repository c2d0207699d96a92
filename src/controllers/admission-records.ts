/**
 * Deletes the admission records of callers who have stopped leasing. An admission record is a ConfigMap that lists a
 * caller's recent leases for the quota check. It is garbage-collected with its AccessPolicy, but a policy can outlive
 * any number of callers, and records written by earlier releases have no owner.
 */
import { CONFIG_MAPS } from '../api/builtin/core.ts'
import { Label, OPERATOR_NAME } from '../api/v1alpha1/labels.ts'
import { parseEntries, RECORD_KEY, RECORD_PREFIX } from '../core/lease/admission/record.ts'
import { refOf } from '../kube/client/request-path.ts'
import { ignoreLostRace } from '../kube/errors.ts'
import { fenceOf } from '../kube/fenced-patch.ts'
import type { ControllerDeps } from './deps.ts'

type Deps = Pick<ControllerDeps, 'client' | 'clock' | 'log'>

/**
 * The age at which a record is deleted, and also the time between two sweeps. A record's entry counts against the quota
 * for only one minute, so deleting an older record changes no quota.
 */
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
    // The UID and resourceVersion preconditions make the deletion fail if a lease was added to the record after the list.
    await ignoreLostRace(() => client.delete(CONFIG_MAPS, refOf(record), fenceOf(record)))
  }
}
