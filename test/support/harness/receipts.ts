/** Runs a verified cleanup under an operator that dies, for comparing receipts. */
import type { TeardownReceipt } from '../../../src/api/v1alpha1/lease-binding.ts'
import type { Fault } from '../fakes/faulty-client.ts'
import type { LifeConfig, OperatorWorld } from './operator-world.ts'

/** Returns the receipt without the fields that differ between members. */
export function receiptShape({ outcome, retryCount, abandoned, checks, instance }: TeardownReceipt) {
  const shapes = checks.map(({ subject, kind, result, how }) => [
    subject,
    kind,
    result,
    how?.replace(instance.uid, 'UID'),
  ])
  return { outcome, retryCount, abandoned, checks: shapes }
}

export interface DisturbedCleanup {
  readonly receipt: TeardownReceipt
  /** UIDs in the manifest when the lease was bound. */
  readonly recorded: readonly string[]
  readonly deaths: number
}

/** Leases from pool `a` and releases. `faultOf` returns the fault of each operator from then on. No operator runs before or after. */
export async function cleanUpWithFaults(
  world: OperatorWorld,
  config: LifeConfig,
  faultOf: (deaths: number) => Fault | undefined,
): Promise<DisturbedCleanup> {
  await world.start(undefined, config)
  const { name } = (await world.makeLease('a', { cleanupMode: 'VerifiedDestroy' })).metadata
  const member = (await world.untilBound(name)).status!.clusterName!
  const { status } = await world.until('the member is leased', () => world.inPhase('a', 'Leased')[0])
  await world.operator().crash()
  await world.release(name)
  const done = world.until(
    'there is a receipt and no member',
    () => !world.instance(member) && world.lease(name)?.status?.teardownReceipt,
  )
  for (let deaths = 0; ; deaths += 1) {
    const { over, crash } = await world.start(faultOf(deaths), config)
    const died = over.aborted
      ? Promise.resolve()
      : new Promise<void>((resolve) => over.addEventListener('abort', () => resolve()))
    const receipt = await Promise.race([done, died]).finally(crash)
    if (receipt) return { receipt, deaths, recorded: status!.creationManifest!.map(({ uid }) => uid).sort() }
  }
}

export const provenUids = ({ checks }: TeardownReceipt): string[] => checks.flatMap(({ verified }) => verified).sort()
