/** Implements what the `k3s` and `vkobe` backends share. Their members run in pods of the host cluster. */
import { Reason } from '../../../api/v1alpha1/reasons.ts'
import { isKubeError } from '../../../kube/errors.ts'
import type { Backend, DestroyState, MemberState, MemberTarget, ProbeResult } from '../../backend.ts'
import { failed, held } from './causes.ts'
import { guestAccess } from './guest.ts'
import { type HostDeps, HostNamespace } from './host-namespace.ts'
import { inspect } from './inspect.ts'
import { type HostDriver, type HostMember, MemberProblemError } from './member.ts'
import { findLoss, observe } from './observe.ts'
import { teardown } from './teardown.ts'
import { reachablePods } from './unsupported.ts'

/** The IP addresses and name servers of the operator's own pod. They show what the host's pod network looks like. */
export interface OwnPod {
  readonly addresses: readonly string[]
  readonly resolvers: readonly string[]
}

export interface HostBackendOptions extends HostDeps {
  /** Whether the operator runs in a pod of the host cluster. */
  readonly inCluster: boolean
  readonly ownPod?: OwnPod | undefined
}

/**
 * Creates a backend from a driver. It sends no request until it is asked about a member, so an operator without such
 * pools needs no RBAC rights for them.
 */
export function createHostBackend(driver: HostDriver, options: HostBackendOptions): Backend {
  const { type, fingerprint, defaultGates, capabilities, unsupported, ignoredSettings, kinds, checkIsolation } = driver
  const { clock, log, inCluster, ownPod: { addresses = [], resolvers = [] } = {} } = options
  const namespaces = new Map<string, HostNamespace>()
  const listeners = new Set<(instance: string) => void>()
  const notify = (instance: string): void => {
    for (const listener of listeners) listener(instance)
  }
  const memberOf = (target: MemberTarget): HostMember => {
    const name = driver.namespaceOf(target)
    const host = namespaces.getOrInsertComputed(name, () => new HostNamespace({ ...options, kinds }, name, notify))
    return { driver, target, host, clock, log, inCluster, resolvers }
  }
  return {
    type,
    fingerprint,
    defaultGates,
    capabilities,
    unsupported,
    ignoredSettings: (template) => [...ignoredSettings(template), ...reachablePods(template, addresses)],
    ensure: (target) => ensure(memberOf(target)),
    probe: (target) => probe(memberOf(target)),
    kubeconfig: async (target) => (await guestAccess(memberOf(target))).kubeconfig,
    destroy: (target) => destroy(memberOf(target)),
    inspect: (target) => inspect(memberOf(target)),
    ...(checkIsolation && { checkIsolation: (target) => checkIsolation(memberOf(target)) }),
    subscribe(listener) {
      listeners.add(listener)
      return () => listeners.delete(listener)
    },
    async close() {
      await Promise.all([...namespaces.values()].map((host) => host.close()))
    },
  }
}

async function ensure(member: HostMember): Promise<MemberState> {
  const { host, target, driver } = member
  // A pool with unsupported settings creates no members, but a ClusterInstance without a pool still has to be checked
  // here. A member that has already run is never failed for its settings.
  const [setting] = target.creationManifest === undefined ? driver.unsupported(target) : []
  if (setting !== undefined)
    return failed(Reason.Unsupported, `${driver.type} cannot provide ${setting.what} (${setting.path})`)
  try {
    await host.start()
    const loss = await findLoss(member)
    if (loss !== undefined) return loss
    await driver.provision(member)
    return await observe(member)
  } catch (error) {
    if (error instanceof MemberProblemError) return error.problem
    // A ServerError counts as a refusal too, because an unreachable admission webhook causes one.
    if (!isKubeError(error, 'Forbidden', 'Invalid', 'BadRequest', 'NotFound', 'ServerError')) throw error
    const fix = `. Check the quotas of namespace ${host.name}, and ${driver.rightsHint}`
    return held(Reason.HostRefused, `the host refuses: ${error.message}${error.code === 'Forbidden' ? fix : ''}`)
  }
}

async function probe(member: HostMember): Promise<ProbeResult> {
  await member.host.start()
  const { state, message } = (await findLoss(member)) ?? (await observe(member))
  return state === 'Running' ? { healthy: true } : { healthy: false, message }
}

async function destroy(member: HostMember): Promise<DestroyState> {
  try {
    await member.host.start()
  } catch (error) {
    // Without rights in the namespace, `ensure` failed at this same call and created nothing. The member counts as
    // gone, so that a mistyped namespace does not leave members stuck in deletion.
    const neverCreated = isKubeError(error, 'Forbidden') && member.target.creationManifest === undefined
    if (neverCreated) return { gone: true, remaining: [] }
    throw error
  }
  return await teardown(member)
}
