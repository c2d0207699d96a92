/** Adds snapshots to a backend. For each backup and restore, a short-lived pod on the host runs Velero against the member. */

import type { KubeClient } from '../../../kube/client/client.ts'
import { createGuestClient } from '../../../kube/client/kube-client.ts'
import { isKubeError } from '../../../kube/errors.ts'
import type { Log } from '../../../kube/log.ts'
import type { Backend, CopyState, DestroyState, MemberTarget, SnapshotRef } from '../../backend.ts'
import { wrongNamespace } from './location.ts'
import { lossOf } from './losses.ts'
import { SnapshotError, type VeleroSettings } from './model.ts'
import { stopPod } from './pod.ts'
import type { Flavour } from './requests.ts'
import type { Run } from './run.ts'
import { remove, restore, save, whyUnusable } from './snapshots.ts'

interface VeleroOptions {
  readonly client: KubeClient
  readonly log: Log
  /** The operator's Velero settings. Without them, the backend has no snapshots. */
  readonly velero?: VeleroSettings | undefined
}

const REQUEST_TIMEOUT_MS = 10_000
const NOT_ENABLED = "until the chart's value velero.enabled is true, or the operator has KOBE_VELERO_NAMESPACE"

export function withVelero(backend: Backend, { client, log, velero }: VeleroOptions, flavour: Flavour): Backend {
  if (velero === undefined)
    return { ...backend, capabilities: (spec) => ({ ...backend.capabilities(spec), whyNoSnapshots: NOT_ENABLED }) }
  const host = { ...velero, client }

  async function copy(member: MemberTarget, snapshot: SnapshotRef, step: (run: Run) => Promise<CopyState>) {
    const misplaced = wrongNamespace(host, snapshot)
    if (misplaced !== undefined) return failed(misplaced)
    const kubeconfig = await backend.kubeconfig(member)
    const guest = createGuestClient(kubeconfig, REQUEST_TIMEOUT_MS, 'setup')
    try {
      return await step({ host, flavour, member, snapshot, kubeconfig, guest })
    } catch (error) {
      if (error instanceof SnapshotError || isKubeError(error, 'Forbidden', 'Invalid', 'BadRequest'))
        return failed(error.message)
      throw error
    } finally {
      guest.close()
    }
  }

  /**
   * Awaits a cleanup and reports what remains. Forbidden counts as done, because an operator without rights in Velero's
   * namespace has created nothing there, and a missing role must not block the deletion of members.
   */
  async function cleanUp(instance: string, attempt: Promise<string[]>): Promise<DestroyState> {
    const remaining = await attempt.catch((err: unknown) => {
      if (!isKubeError(err, 'Forbidden')) throw err
      log.warn({ instance, err }, "cannot clean up in Velero's namespace; apply deploy/rbac/velero.yaml")
      return []
    })
    return { gone: remaining.length === 0, remaining }
  }

  return {
    ...backend,
    snapshots: {
      save: (golden, snapshot, secrets) => copy(golden, snapshot, (run) => save(run, secrets)),
      restore: (member, snapshot) => copy(member, snapshot, restore),
      remove: (snapshot) => cleanUp(snapshot.name, remove(host, snapshot)),
      lossOf: (type, object) => lossOf(type, object, flavour),
      whyUnusable: (snapshot) => whyUnusable(host, snapshot),
    },
    async destroy(target) {
      const pod = await cleanUp(target.name, stopPod(host, target))
      const cluster = await backend.destroy(target)
      return { ...cluster, gone: cluster.gone && pod.gone, remaining: [...cluster.remaining, ...pod.remaining] }
    },
  }
}

const failed = (message: string): CopyState => ({ state: 'Failed', message })
