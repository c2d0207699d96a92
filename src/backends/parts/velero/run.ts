/** Carries out the next step of one Velero backup or restore. */
import type { ResourceType } from '../../../api/resource.ts'
import { assertNever } from '../../../base/assert-never.ts'
import { errorMessage } from '../../../base/error-message.ts'
import type { KubeClient } from '../../../kube/client/client.ts'
import { getIfPresent } from '../../../kube/get-if-present.ts'
import type { CopyState, MemberTarget, SnapshotRef } from '../../backend.ts'
import { readErrors, readKeys } from './bucket.ts'
import { apply, helperMetadata, inGuest, installHelper } from './guest.ts'
import type { Place } from './location.ts'
import { STORAGE_LOCATIONS, type VeleroHost, type VeleroRequest } from './model.ts'
import { nextStep, veleroFailure } from './next-step.ts'
import { findPod, LIFETIME_SECONDS, startPod, stopPod } from './pod.ts'
import { type Flavour, HELPER } from './requests.ts'

export interface Run {
  readonly host: VeleroHost
  readonly flavour: Flavour
  readonly member: MemberTarget
  readonly snapshot: SnapshotRef
  /** The member's admin kubeconfig. `guest` is a client that uses it. */
  readonly kubeconfig: string
  readonly guest: KubeClient
}

/** The parts that differ between a backup and a restore. */
interface Task {
  readonly place: Place
  readonly type: ResourceType<VeleroRequest>
  readonly name: string
  readonly spec: object
  /** The path of the file in the bucket in which Velero lists its errors. */
  readonly results: string
  beforePod?(): Promise<void>
  /** Called before the storage location is created in the member, when Velero's CRDs already exist. */
  beforeLocation?(): Promise<void>
}

export const copying = (message: string): CopyState => ({ state: 'Copying', message })

/**
 * Carries out the next step, and returns `Done` once Velero has completed the request and its pod is gone. After a
 * failure, the pod stays until the backend's `destroy` removes it.
 */
export async function advance(run: Run, task: Task): Promise<CopyState> {
  const { host, member, guest } = run
  const { place, type, name, spec } = task
  const [pod, location, request] = await Promise.all([
    findPod(host, member),
    getIfPresent(guest, STORAGE_LOCATIONS, inGuest(HELPER)),
    getIfPresent(guest, type, inGuest(name)),
  ])
  const step = nextStep({ pod, location, request })
  switch (step.kind) {
    case 'StartPod':
      return await start(run, task)
    case 'CreateLocation': {
      await task.beforeLocation?.()
      const { config, objectStorage } = place
      const metadata = helperMetadata(HELPER)
      await apply(guest, STORAGE_LOCATIONS, { metadata, spec: { provider: 'aws', config, objectStorage } })
      return copying('Velero checks the bucket')
    }
    case 'CreateRequest':
      await apply(guest, type, { metadata: helperMetadata(name), spec })
      return copying('Velero reports New')
    case 'Wait':
      return copying(step.message)
    case 'Fail':
      return { state: 'Failed', message: step.message }
    case 'ReadErrors': {
      const unreadable = (error: unknown) => [`its errors cannot be read: ${errorMessage(error)}`]
      const errors = await readErrors(host, place, task.results).catch(unreadable)
      return { state: 'Failed', message: veleroFailure(request?.status?.phase ?? 'Failed', errors) }
    }
    case 'Finish': {
      const [remaining] = await stopPod(host, member)
      return remaining ? copying(`waiting for ${remaining} to end`) : { state: 'Done', message: 'Velero has finished' }
    }
    default:
      return assertNever(step)
  }
}

async function start(run: Run, task: Task): Promise<CopyState> {
  // The bucket's keys are checked first. If their Secret were missing, the pod would wait for its volume until the member times out.
  await readKeys(run.host, task.place)
  await task.beforePod?.()
  const token = await installHelper(run.guest, LIFETIME_SECONDS)
  await startPod(run.host, { ...run, credential: task.place.credential, token })
  return copying("starting Velero's pod")
}
