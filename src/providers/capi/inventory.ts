/** Reads the objects of one Cluster from the host cluster, and sorts its Machines into node groups. */
import {
  type CapiCluster,
  type CapiMachine,
  CLUSTER_NAME_LABEL,
  type ClusterApiKinds,
  type MachineDeployment,
  type MachineSet,
} from '../../api/cluster-api.ts'
import type { KubeObject, ResourceType } from '../../api/resource.ts'
import { type ClusterPlace, clusterPlaceOf, parseClusterApiSettings } from '../../api/v1alpha1/cluster-api-settings.ts'
import { Label } from '../../api/v1alpha1/labels.ts'
import type { KubeClient } from '../../kube/client/client.ts'
import { refOf } from '../../kube/client/request-path.ts'
import type { Clock } from '../../kube/clock.ts'
import { discoverClusterApi } from '../../kube/discovery.ts'
import { getIfPresent } from '../../kube/get-if-present.ts'
import { listInPages } from '../../kube/list-in-pages.ts'
import { type ClusterTarget, ProviderError } from '../provider.ts'

/** The label that holds a MachineDeployment's name in the Cluster's topology. It is set only under a ClusterClass. */
const TOPOLOGY_NAME_LABEL = 'topology.cluster.x-k8s.io/deployment-name'

export interface Session {
  readonly client: KubeClient
  readonly clock: Clock
  readonly kinds: ClusterApiKinds
  readonly place: ClusterPlace
  readonly config: ClusterTarget['config']
  /** The ManagedCluster, as `namespace/name`. It is the value of every annotation that Kobe sets on a Machine. */
  readonly owner: string
  readonly now: number
}

/** The part of a Session that functions without I/O need. */
export type Context = Pick<Session, 'owner' | 'now'>

export interface Group {
  /** The name of Kobe's node group. */
  readonly name: string
  readonly cluster: CapiCluster
  readonly deployment: MachineDeployment
  /** The MachineDeployment's index in the Cluster's topology, or undefined if it is not part of one. */
  readonly topologyIndex: number | undefined
  /** The desired number of Machines: the replicas in the Cluster's topology if it sets them, otherwise the MachineDeployment's. */
  readonly size: number
  readonly sets: readonly MachineSet[]
  readonly machines: readonly CapiMachine[]
}

export interface Inventory {
  readonly groups: readonly Group[]
  /** All Machines of the Cluster, including those outside of the node groups. */
  readonly machines: readonly CapiMachine[]
  /** Why the inventory is unusable, such as a missing Cluster or a node group without a MachineDeployment. */
  readonly problem: string | undefined
}

export const refused = (message: string): ProviderError => new ProviderError('Refused', message)

const settingsOf = ({ config }: Pick<ClusterTarget, 'config'>) =>
  parseClusterApiSettings(config['clusterApi'], (_field, message) => refused(message))

/** Prepares access to a cluster's Cluster API objects, or returns undefined if Cluster API is not installed in the host cluster. */
export async function openSession(
  client: KubeClient,
  target: ClusterTarget,
  clock: Clock,
): Promise<Session | undefined> {
  const { config } = target
  // Only the Cluster's namespace and name are required here, so that hooks can be removed even if the other settings are invalid.
  const place = clusterPlaceOf(config['clusterApi']) ?? settingsOf(target)
  const kinds = await discoverClusterApi(client)
  return kinds && { client, clock, kinds, place, config, owner: `${target.namespace}/${target.name}`, now: clock.now() }
}

export async function listOfCluster<T extends KubeObject>(
  { client, place }: Session,
  type: ResourceType<T>,
): Promise<T[]> {
  const labelSelector = `${CLUSTER_NAME_LABEL}=${place.name}`
  return await listInPages(client, type, (object) => object, { namespace: place.namespace, labelSelector })
}

export const isControlledBy = ({ metadata }: KubeObject, owner: KubeObject): boolean =>
  metadata.ownerReferences?.some(({ uid }) => uid === owner.metadata.uid) === true

export async function readInventory(session: Session): Promise<Inventory> {
  const { client, kinds } = session
  const { name, namespace, machineDeployments } = settingsOf(session)
  // Machines are read first, so that the MachineSet of each one is in the later list.
  const machines = await listOfCluster(session, kinds.machines)
  const [cluster, deployments, sets] = await Promise.all([
    getIfPresent(client, kinds.clusters, { namespace, name }),
    listOfCluster(session, kinds.machineDeployments),
    listOfCluster(session, kinds.machineSets),
  ])
  if (cluster === undefined)
    return { groups: [], machines, problem: `the host cluster has no Cluster ${namespace}/${name}` }
  if (cluster.metadata.labels?.[Label.instanceUid] !== undefined)
    return {
      groups: [],
      machines,
      problem: `Cluster ${namespace}/${name} is a member of a pool, which replaces it as a whole`,
    }
  const groups: Group[] = []
  let problem: string | undefined
  for (const [group, wanted] of Object.entries(machineDeployments)) {
    const deployment =
      deployments.find(({ metadata }) => metadata.name === wanted) ??
      deployments.find((one) => topologyNameOf(one) === wanted)
    if (deployment === undefined) {
      const known = deployments.map((one) => topologyNameOf(one) ?? one.metadata.name).join(', ') || 'none'
      problem = `Cluster ${namespace}/${name} has no MachineDeployment ${wanted} for node group ${group}; it has: ${known}`
    } else if (groups.some((other) => other.deployment === deployment))
      problem = `provider.clusterApi.machineDeployments names MachineDeployment ${deployment.metadata.name} twice`
    else groups.push({ name: group, ...groupOf(cluster, deployment, sets, machines) })
  }
  return { groups, machines, problem }
}

const topologyNameOf = ({ metadata }: MachineDeployment): string | undefined => metadata.labels?.[TOPOLOGY_NAME_LABEL]

export const topologyOf = ({ spec }: CapiCluster) => spec.topology?.workers?.machineDeployments ?? []

function groupOf(
  cluster: CapiCluster,
  deployment: MachineDeployment,
  allSets: readonly MachineSet[],
  machines: readonly CapiMachine[],
): Omit<Group, 'name'> {
  const index = topologyOf(cluster).findIndex(({ name }) => name === topologyNameOf(deployment))
  const sets = allSets.filter((set) => isControlledBy(set, deployment))
  return {
    cluster,
    deployment,
    topologyIndex: index < 0 ? undefined : index,
    size: topologyOf(cluster)[index]?.replicas ?? deployment.spec.replicas ?? 0,
    sets,
    machines: machines.filter((machine) => sets.some((set) => isControlledBy(machine, set))),
  }
}

/**
 * Returns the Cluster's Machines and node groups.
 * @throws ProviderError with the code Refused if the Cluster or one of the MachineDeployments is missing or unusable
 */
export async function requireInventory(session: Session): Promise<Inventory> {
  const inventory = await readInventory(session)
  if (inventory.problem !== undefined) throw refused(inventory.problem)
  return inventory
}

export const groupWith = ({ groups }: Inventory, machine: CapiMachine): Group | undefined =>
  groups.find(({ machines }) => machines.includes(machine))

export const setOf = ({ sets }: Group, machine: CapiMachine): MachineSet | undefined =>
  sets.find((set) => isControlledBy(machine, set))

/** Sends a merge patch that includes the object's UID, so that it fails on another object of the same name. */
export async function patchObject(
  { client }: Session,
  type: ResourceType,
  object: KubeObject,
  change: { readonly metadata?: object; readonly spec?: object },
): Promise<void> {
  const body = { ...change, metadata: { ...change.metadata, uid: object.metadata.uid } }
  await client.patch(type, refOf(object), { type: 'merge', body })
}
