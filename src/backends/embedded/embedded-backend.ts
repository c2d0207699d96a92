/**
 * Implements the backend `embedded`, whose members run next to the operator. A member is Kobe's own API server in its
 * own process or in a shared one (see `isolation`), or a container with real nodes. Members in detached processes
 * outlive the operator, which finds them again after a restart.
 */

import { realpathSync } from 'node:fs'
import { availableParallelism } from 'node:os'
import { join, resolve } from 'node:path'
import { NODE_API } from '../../api/node-api.ts'
import type { Backend as BackendSpec, ClusterTemplate } from '../../api/v1alpha1/cluster-pool.ts'
import { Annotation } from '../../api/v1alpha1/labels.ts'
import { gatesFor } from '../../api/v1alpha1/pool-policy.ts'
import { Reason } from '../../api/v1alpha1/reasons.ts'
import { runsContainers, runsUpstream } from '../../api/v1alpha1/runs-containers.ts'
import { omitUndefined } from '../../base/omit-undefined.ts'
import type { Clock } from '../../kube/clock.ts'
import type { Log } from '../../kube/log.ts'
import {
  type Backend,
  type BackendCapabilities,
  BackendError,
  type MemberState,
  type MemberTarget,
} from '../backend.ts'
import { imageWithVersion } from './container-engine/node-image.ts'
import { VersionImages } from './containers/version-images.ts'
import { createCopies, listSnapshots, removeSnapshot, snapshotPath } from './copies.ts'
import { ignoredSettings, NOT_ALLOWED, unsupportedSettings, unsupportedWithContainers } from './ignored-settings.ts'
import { inspect } from './inspect.ts'
import {
  createLauncher,
  type Launcher,
  type LaunchSpec,
  type LaunchState,
  memberNodeFlags,
  renderAdminKubeconfig,
} from './launcher.ts'
import { createHealthProbe, type HealthProbe } from './lifecycle/health-probe.ts'
import { lostMember } from './lifecycle/lost-member.ts'
import { type StopReport, stopAllMembers } from './lifecycle/stop-all.ts'
import {
  ignoresPolicies,
  serverArgsOf,
  settings,
  simulationOf,
  strictOwners,
  strictWebhooks,
  upstreamOf,
  versionOf,
} from './member-settings.ts'
import type { NodeRuntime } from './records/member-record.ts'

interface EmbeddedBackendOptions {
  /** Members are stored in `<stateDir>/members/<instance>/`, and the shared process in `<stateDir>/shared/`. */
  readonly stateDir: string
  /** The address that members listen on. The default is `127.0.0.1`. */
  readonly host?: string
  /** The maximum number of members, 500 by default. Further members are reported as `Unschedulable`. */
  readonly maxMembers?: number
  /** The version of this build of Kobe. It is part of the spec hash, so a new build replaces the pools' members. */
  readonly buildVersion?: string
  /** The Node.js executable for members. Defaults to the current one. */
  readonly nodePath?: string
  /** The folder in which members cache compiled code. The default is `<stateDir>/compile-cache`. */
  readonly compileCacheDir?: string
  /** Whether members simulate workloads if their pool does not set `spec.backend.embedded.workloads`. The default is false. */
  readonly simulateWorkloads?: boolean
  /** The addresses and CIDR ranges at which members may call webhooks. */
  readonly webhookAllow?: readonly string[]
  /** Whether members run inside this process, so that they stop with it. The default is false. */
  readonly inProcess?: boolean
  /** Whether members keep running while Kobe is upgraded, and therefore need their own copy of its code. The default is false. */
  readonly outlivesUpgrades?: boolean
  /** The container engine and node image. Members with `workloads: containers` are allowed only if this is set. */
  readonly containers?: NodeRuntime | undefined
  readonly clock: Clock
  readonly log: Log
}

export interface EmbeddedBackend extends Backend {
  /** Lists all members and snapshots in the state folder, whoever created them. An entry without a ClusterInstance is an orphan. */
  members(): Promise<{ readonly name: string; readonly uid: string }[]>
  /** Reports the state of a member's process, and changes nothing. */
  readonly peek: Launcher['peek']
  /** Assigns a member that was started without a ClusterInstance to the ClusterInstance with the given UID. */
  readonly reassign: Launcher['reassign']
  /**
   * Stops the members and keeps their files, so that `ensure` can resume those with storage `sqlite`. A container with
   * that storage is left running.
   */
  stopAll(): Promise<StopReport>
  /** Removes an orphaned member or snapshot. It works like `destroy`, but needs no ClusterInstance. */
  destroyMember(member: { readonly name: string; readonly uid: string }): ReturnType<Backend['destroy']>
}

/**
 * The number of members that may start at once for each CPU core. A start is CPU-bound, so many more concurrent starts
 * would only delay all of them.
 */
const startsPerCore = 2
const maxConcurrentSharedCreates = 16

export function createEmbeddedBackend(options: EmbeddedBackendOptions): EmbeddedBackend {
  const launcher = createLauncher({
    ...options,
    stateDir: join(options.stateDir, 'members'),
    sharedDir: join(options.stateDir, 'shared'),
    compileCacheDir: options.compileCacheDir ?? join(options.stateDir, 'compile-cache'),
    nodeFlags: memberNodeFlags,
    packageCopies: options.outlivesUpgrades ? resolve(options.stateDir, 'compile-cache', 'packages') : undefined,
  })
  const probe = createHealthProbe()
  const images = new VersionImages(launcher.wake)
  const membersDir = membersDirOf(options)
  return {
    type: 'embedded',
    capabilities: (spec) => capabilities(spec, options),
    fingerprint: (spec, cluster, annotations) =>
      fingerprint(spec, cluster, options, annotations?.[Annotation.workloadsMigration] === 'done'),
    unsupported: (template) => [
      ...unsupportedSettings(template),
      ...unsupportedWithContainers(template.backend, options.containers !== undefined),
    ],
    ignoredSettings,
    defaultGates: () => [],
    ensure: (target) => ensure(launcher, images, target, options),
    probe: async (target) =>
      isForbidden(target, options) ? { healthy: false, message: NOT_ALLOWED } : await check(launcher, probe, target),
    kubeconfig: (target) => kubeconfig(launcher, target),
    destroy(target) {
      images.forget(target)
      return launcher.destroy(target.name, target.uid)
    },
    inspect: (target) => inspect(membersDir, target),
    ...createCopies(launcher, membersDir),
    subscribe: launcher.subscribe,
    async close() {
      probe.close()
      images.close()
      await launcher.close()
    },
    members: async () => [...(await launcher.list()), ...(await listSnapshots(membersDir))],
    peek: launcher.peek,
    reassign: launcher.reassign,
    stopAll: () => stopAllMembers(launcher, options.clock),
    async destroyMember(member) {
      await removeSnapshot(membersDir, member)
      return await launcher.destroy(member.name, member.uid)
    },
  }
}

const membersDirOf = ({ stateDir }: EmbeddedBackendOptions): string => resolve(stateDir, 'members')

/**
 * Reports whether a member needs containers although Kobe was started without `--containers`. A leased member is
 * exempt, so that its holder keeps the cluster.
 */
const isForbidden = ({ backend, leased }: MemberTarget, { containers }: EmbeddedBackendOptions): boolean =>
  runsContainers(backend) && containers === undefined && !leased

function simulatedNodesOf({ embedded }: BackendSpec, { simulateWorkloads }: EmbeddedBackendOptions): number {
  if (embedded?.workloads === 'none' || embedded?.workloads === 'containers') return 0
  return embedded?.nodes ?? (embedded?.workloads === 'simulated' || simulateWorkloads ? 1 : 0)
}

function capabilities(spec: BackendSpec, options: EmbeddedBackendOptions): BackendCapabilities {
  if (runsContainers(spec))
    return {
      supportsVerifiedDestroy: false,
      gates: gatesFor('containers'),
      runsBootstrapJobs: false,
      maxConcurrentCreates: availableParallelism(),
      cannotBeCopied: true,
      whyNoSnapshots: 'with workloads: containers',
    }
  const shared = settings(spec).isolation === 'shared'
  return {
    supportsVerifiedDestroy: true,
    gates: gatesFor(simulatedNodesOf(spec, options) > 0 ? 'workloads' : 'api'),
    runsBootstrapJobs: false,
    maxConcurrentCreates: shared ? maxConcurrentSharedCreates : startsPerCore * availableParallelism(),
  }
}

function fingerprint(
  spec: BackendSpec,
  cluster: ClusterTemplate,
  options: EmbeddedBackendOptions,
  migrated: boolean,
): unknown {
  const version = versionOf(spec, cluster) ?? cluster.version
  const nodes = simulatedNodesOf(spec, options)
  // The default number of nodes is left out of the spec hash, so that pools which were stored without the setting keep
  // their hash and their members. A `migrated` pool was created before the field `workloads` existed, so its default is
  // 0.
  const defaultNodes = migrated ? 0 : simulatedNodesOf({ type: 'embedded' }, options)
  const simulatedNodes = nodes === defaultNodes ? undefined : nodes
  return omitUndefined({
    type: 'embedded',
    ...settings(spec),
    version,
    buildVersion: options.buildVersion,
    nodeImage: runsContainers(spec) ? options.containers?.image : undefined,
    upstream: upstreamOf(spec),
    ignoresPolicies: ignoresPolicies(spec),
    simulatedNodes,
    simulation: simulationOf(spec),
    strictWebhooks: strictWebhooks(spec),
    strictOwners: strictOwners(spec),
  })
}

async function ensure(
  launcher: Launcher,
  images: VersionImages,
  target: MemberTarget,
  options: EmbeddedBackendOptions,
): Promise<MemberState> {
  const version = versionOf(target.backend, target.cluster)
  if (version === undefined) {
    const message = `cluster.version ${JSON.stringify(target.cluster.version)} is not a Kubernetes version such as v1.36.0`
    return { state: 'Failed', message }
  }
  if (isForbidden(target, options)) return { state: 'Failed', reason: Reason.Unsupported, message: NOT_ALLOWED }
  // Only a new member waits for its image. A member that has already run must not fail because the image has since disappeared.
  const needsImage = runsUpstream(target.backend) && target.provisioned === undefined
  const obstacle = needsImage && options.containers && images.obstacle(target, options.containers, version)
  if (obstacle) return obstacle
  const state = await launcher.ensure(launchSpecOf(target, version, options))
  return state.code === 'FilesMissing' ? await lostMember(target.provisioned?.kubeconfig) : memberState(state)
}

function launchSpecOf(target: MemberTarget, version: string, options: EmbeddedBackendOptions): LaunchSpec {
  const { name, uid, restoreFrom } = target
  const upstream = upstreamOf(target.backend)
  const simulatedNodes = simulatedNodesOf(target.backend, options)
  return omitUndefined({
    name,
    uid,
    version,
    ...settings(target.backend),
    ...(runsContainers(target.backend)
      ? {
          node: options.containers && {
            ...options.containers,
            ...(upstream && { upstream, image: imageWithVersion(options.containers.image, version) }),
            stateDir: realpathSync(options.stateDir),
            registryMirrors: target.cluster.registryMirrors ?? {},
            serverArgs: serverArgsOf(target.backend, target.cluster)?.passed,
            ignoresPolicies: ignoresPolicies(target.backend),
          },
        }
      : { host: options.host }),
    mustExist: target.provisioned !== undefined,
    simulatedNodes,
    simulation: simulationOf(target.backend),
    strictWebhooks: strictWebhooks(target.backend),
    strictOwners: strictOwners(target.backend),
    awaitsAddons: target.awaitsAddons || undefined,
    copy: restoreFrom && { id: restoreFrom.uid, path: snapshotPath(membersDirOf(options), restoreFrom) },
  })
}

function memberState({ state, code, lastCrash, message }: LaunchState): MemberState {
  if (state === 'Failed' && code === 'DataLost') return { state, reason: Reason.DataLost, message }
  if (state === 'Provisioning' && lastCrash !== undefined) return { state, reason: Reason.CrashLooping, message }
  return { state, message }
}

/**
 * Runs a member's health probe. The process is inspected first, because that restarts a dead member, even after the
 * operator itself has restarted.
 */
async function check(launcher: Launcher, probe: HealthProbe, { name, uid, backend, leased }: MemberTarget) {
  const state = await launcher.inspect(name, uid)
  if (state === undefined) return { healthy: false, message: `there is no member ${name}` } as const
  if (state.state !== 'Running') return { healthy: false, message: state.message } as const
  const credentials = await launcher.credentials(name, uid)
  if (credentials === undefined) return { healthy: false, message: `there is no member ${name}` } as const
  const result = await probe.check(credentials)
  // Workers are checked only while the member is not leased. The holder of a lease may stop workers on purpose, and
  // keeps the cluster if one crashes.
  const needsWorkers = result.healthy && !leased && upstreamOf(backend)?.workers
  return needsWorkers ? await probe.check(credentials, NODE_API.health) : result
}

async function kubeconfig(launcher: Launcher, { name, uid }: MemberTarget): Promise<string> {
  const credentials = await launcher.credentials(name, uid)
  if (credentials !== undefined) return renderAdminKubeconfig(name, credentials)
  const state = await launcher.inspect(name, uid)
  if (state === undefined) throw new BackendError('NotFound', `there is no member ${name}`)
  throw new BackendError('NotReady', `${name} does not answer yet: ${state.message}`)
}
