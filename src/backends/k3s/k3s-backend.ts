/** Backend `k3s`: each member is a set of privileged pods on the host cluster, with a kubelet and containerd of its own. */
import { gatesFor } from '../../api/v1alpha1/pool-policy.ts'
import { Reason } from '../../api/v1alpha1/reasons.ts'
import { isKubeError } from '../../kube/errors.ts'
import type { Backend, DestroyState, MemberState, MemberTarget, ProbeResult } from '../backend.ts'
import { failed, held } from '../host/causes.ts'
import { type HostDeps, HostNamespace } from '../host/host-namespace.ts'
import { guestAccess } from './guest.ts'
import { inspect } from './inspect.ts'
import { k3sRenderer } from './k3s-renderer.ts'
import { type K3sMember, MemberProblemError } from './member.ts'
import { findLoss, observe } from './observe.ts'
import { provision } from './provision.ts'
import { teardown } from './teardown.ts'
import { ignoredSettings, unsupportedSettings } from './unsupported.ts'

interface K3sBackendOptions extends HostDeps {
  /** The operator runs in a pod of the host cluster. */
  readonly inCluster: boolean
}

const CAPABILITIES = {
  supportsVerifiedDestroy: true,
  gates: gatesFor('containers'),
  runsBootstrapJobs: true,
  // A starting control plane keeps a core busy.
  maxConcurrentCreates: 4,
}

/** Sends no request until it is asked about a member, so an operator without k3s pools needs no rights for them. */
export function createK3sBackend(options: K3sBackendOptions): Backend {
  const { clock, inCluster } = options
  const namespaces = new Map<string, HostNamespace>()
  const listeners = new Set<(instance: string) => void>()
  const notify = (instance: string): void => {
    for (const listener of listeners) listener(instance)
  }
  const memberOf = (target: MemberTarget): K3sMember => {
    const name = target.backend.k3s?.namespace ?? target.namespace
    const host = namespaces.get(name) ?? new HostNamespace(options, name, notify)
    namespaces.set(name, host)
    return { target, host, clock, inCluster }
  }
  return {
    ...k3sRenderer,
    capabilities: () => CAPABILITIES,
    unsupported: unsupportedSettings,
    ignoredSettings,
    ensure: (target) => ensure(memberOf(target)),
    probe: (target) => probe(memberOf(target)),
    kubeconfig: async (target) => (await guestAccess(memberOf(target))).kubeconfig,
    destroy: (target) => destroy(memberOf(target)),
    inspect: (target) => inspect(memberOf(target)),
    subscribe(listener) {
      listeners.add(listener)
      return () => listeners.delete(listener)
    },
    async close() {
      await Promise.all([...namespaces.values()].map((host) => host.close()))
    },
  }
}

async function ensure(member: K3sMember): Promise<MemberState> {
  const { host, target } = member
  // A pool is stalled before it gets here; a standalone instance is not.
  const [setting] = unsupportedSettings(target)
  if (setting !== undefined) return failed(Reason.Unsupported, `k3s cannot provide ${setting.what} (${setting.path})`)
  try {
    await host.start()
    const loss = await findLoss(member)
    if (loss !== undefined) return loss
    await provision(member)
    return await observe(member)
  } catch (error) {
    if (error instanceof MemberProblemError) return error.problem
    // A ServerError is what an unreachable webhook causes.
    if (!isKubeError(error, 'Forbidden', 'Invalid', 'BadRequest', 'NotFound', 'ServerError')) throw error
    const fix = `. Check the quotas of namespace ${host.name}, and that deploy/rbac/members.yaml is applied to it`
    return held(Reason.HostRefused, `the host refuses: ${error.message}${error.code === 'Forbidden' ? fix : ''}`)
  }
}

async function probe(member: K3sMember): Promise<ProbeResult> {
  await member.host.start()
  const { state, message } = (await findLoss(member)) ?? (await observe(member))
  return state === 'Running' ? { healthy: true } : { healthy: false, message }
}

async function destroy(member: K3sMember): Promise<DestroyState> {
  try {
    await member.host.start()
  } catch (error) {
    // `ensure` stops at the same check, so nothing was created: a mistyped namespace must not leave members stuck.
    const neverCreated = isKubeError(error, 'Forbidden') && member.target.creationManifest === undefined
    if (neverCreated) return { gone: true, remaining: [] }
    throw error
  }
  return await teardown(member)
}
