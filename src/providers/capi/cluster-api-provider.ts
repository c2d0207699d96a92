/** The provider for Cluster API, with one MachineDeployment for each node group. Cluster API's objects must be in Kobe's host cluster. */

import type { CapiMachine } from '../../api/cluster-api.ts'
import { isDeleting } from '../../api/resource.ts'
import { clusterPlaceOf } from '../../api/v1alpha1/cluster-api-settings.ts'
import { createKeyedQueue } from '../../base/keyed-queue.ts'
import { someOf } from '../../base/some-of.ts'
import { isKubeError } from '../../kube/errors.ts'
import {
  type ClusterTarget,
  type Hooks,
  type Machine,
  type Provider,
  type ProviderCapabilities,
  ProviderError,
  type TerminateOptions,
} from '../provider.ts'
import type { ProviderDeps } from '../read-secret.ts'
import { asProviderError } from '../with-cluster-api.ts'
import { terminateMachine, toScalingGroup, updateGroup } from './groups.ts'
import { HOOK, keepHooks, removeHooks } from './hooks.ts'
import {
  groupWith,
  listOfCluster,
  openSession,
  readInventory,
  refused,
  requireInventory,
  type Session,
} from './inventory.ts'
import { componentProblem, isControlMachine, lackOfCapacity, toEtcdMember, toMachine } from './machine.ts'
import { settingsProblems } from './templates.ts'

const CAPABILITIES: ProviderCapabilities = {
  restart: false,
  replace: true,
  scalingGroups: true,
  controlPlaneSkipped: 'the control plane is left to its own Cluster API provider, which rolls it at its own pace',
  ownedBy: 'Cluster API',
  changes: new Set(),
  upgrade: false,
}

/** How often a call is tried after conflicts. They are common, because Cluster API's controllers constantly write to the same objects. */
const WRITE_ATTEMPTS = 5

const unsupported = () =>
  Promise.reject(refused('provider clusterApi only replaces Machines through their group: use `kobe node rotate`'))

type Call<T> = (session: Session) => Promise<T>

export function createClusterApiProvider(deps: ProviderDeps): Provider {
  // A cluster's writes run one at a time. Otherwise two terminations could both read the size before either lowers it,
  // or a hook could be added to a Machine after all hooks were removed.
  const queue = createKeyedQueue()
  const read = <T>(cluster: ClusterTarget, call: Call<T>) => withSession(deps, cluster, call)
  const write = <T>(cluster: ClusterTarget, call: Call<T>, withoutClusterApi?: () => T) =>
    queue.run(cluster.uid, () => withSession(deps, cluster, call, withoutClusterApi))
  const hooks = (cluster: ClusterTarget): Hooks | undefined => {
    const place = clusterPlaceOf(cluster.config['clusterApi'])
    if (place === undefined) return undefined
    return {
      description: `the annotation ${HOOK} on the Machines of Cluster ${place.namespace}/${place.name}`,
      keep: () =>
        write(cluster, async (session) => heldNotice(cluster, await keepHooks(session, await readInventory(session)))),
      remove: () => write(cluster, removeHooks, () => undefined),
    }
  }
  return {
    type: 'clusterApi',
    capabilities: () => CAPABILITIES,
    listMachines: (cluster) => read(cluster, (session) => listMachines(session, cluster)),
    listGroups: (cluster) =>
      read(cluster, async (session) =>
        (await requireInventory(session)).groups.map((one) => toScalingGroup(session, one)),
      ),
    updateGroup: (cluster, group, update) => write(cluster, (session) => updateGroup(session, group, update)),
    terminate: (cluster, id, options = {}) => write(cluster, (session) => terminate(session, id, options)),
    validateSettings: (cluster, _type, settings) =>
      read(cluster, async (session) => settingsProblems(session, (await requireInventory(session)).groups, settings)),
    etcdHealth: async (cluster) => ({ members: (await read(cluster, controlMachines)).map(toEtcdMember) }),
    serves: async (cluster, id) =>
      (await read(cluster, controlMachines).catch(() => [])).some(
        (machine) => machine.metadata.uid === id && componentProblem(machine, 'APIServerPodHealthy') === undefined,
      ),
    hooks,
    stop: unsupported,
    start: unsupported,
    applySettings: unsupported,
    createMachines: unsupported,
    upgradeMachine: unsupported,
    clusterUpgradeStep: unsupported,
  }
}

/**
 * Runs `call` against Cluster API in the host cluster, and repeats it after a conflict.
 * @throws ProviderError for every failure of the host's API
 */
async function withSession<T>(
  { client, clock }: ProviderDeps,
  cluster: ClusterTarget,
  call: Call<T>,
  withoutClusterApi: () => T = notInstalled,
): Promise<T> {
  const attempt = async (left: number): Promise<T> => {
    try {
      const session = await openSession(client, cluster, clock)
      return session === undefined ? withoutClusterApi() : await call(session)
    } catch (cause) {
      if (isKubeError(cause, 'Conflict') && left > 1) return await attempt(left - 1)
      throw explain(cause)
    }
  }
  return await attempt(WRITE_ATTEMPTS)
}

function notInstalled(): never {
  throw refused('Cluster API is not installed in the host cluster: run Kobe in the management cluster')
}

function explain(cause: unknown): unknown {
  if (!isKubeError(cause)) return cause
  if (cause.code !== 'Forbidden') return asProviderError(cause)
  return new ProviderError('Refused', `${cause.message}; docs/guides/cluster-api-machines.md lists the rights`, {
    cause,
  })
}

function heldNotice({ name }: ClusterTarget, held: readonly CapiMachine[]): string | undefined {
  if (held.length === 0) return undefined
  const names = someOf(held.map(({ metadata }) => metadata.name))
  return `Cluster API waits for Kobe to replace ${names}, which takes a rotation: \`kobe node rotate ${name}\`, or automatic mode. Until then it repairs no other outdated Machine`
}

async function listMachines(session: Session, { api }: ClusterTarget): Promise<Machine[]> {
  const inventory = await requireInventory(session)
  const nodes = new Map(api?.nodes.list().map((node) => [node.spec?.providerID, node]))
  nodes.delete(undefined)
  return inventory.machines
    .filter((machine) => lackOfCapacity(machine) === undefined)
    .map((machine) => toMachine(session, groupWith(inventory, machine), machine, nodes.get(machine.spec.providerID)))
}

async function terminate(session: Session, id: string, { shrinkTo }: TerminateOptions): Promise<Machine | undefined> {
  const inventory = await requireInventory(session)
  const machine = inventory.machines.find(({ metadata }) => metadata.uid === id)
  if (machine === undefined) return undefined
  const group = groupWith(inventory, machine)
  if (group === undefined)
    throw refused(`Machine ${machine.metadata.name} is in none of provider.clusterApi.machineDeployments`)
  await terminateMachine(session, group, machine, shrinkTo)
  return { ...toMachine(session, group, machine), state: 'Terminating' }
}

const controlMachines = async (session: Session): Promise<CapiMachine[]> =>
  (await listOfCluster(session, session.kinds.machines)).filter(
    (machine) => isControlMachine(machine) && machine.status?.nodeRef !== undefined && !isDeleting(machine),
  )
