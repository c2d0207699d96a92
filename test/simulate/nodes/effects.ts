/** Applies the planners' actions to a simulated cluster, and checks the invariants N1 to N8 as they take effect. */
import { formatTimestamp } from '../../../src/api/timestamp.ts'
import { Finalizer } from '../../../src/api/v1alpha1/labels.ts'
import type { ManagedClusterStatus } from '../../../src/api/v1alpha1/managed-cluster.ts'
import type { NodeOperation, NodeOperationStatus } from '../../../src/api/v1alpha1/node-operation.ts'
import { assertNever } from '../../../src/base/assert-never.ts'
import type { NodeAction } from '../../../src/core/nodes/state/action.ts'
import { isMachineAction } from '../../../src/core/nodes/state/action.ts'
import { checkCluster, checkCordon, checkRelease } from './invariants.ts'
import { requestOfProvider } from './provider.ts'
import { blame, changeNode, memberNamed, type NodesWorld } from './world.ts'

/** The actor, identified by the operation's UID. The scanner holds no claim. */
export interface Actor {
  readonly operation: string
  readonly uid: string
}

export function carryOut<W extends NodesWorld>(world: W, actor: Actor, action: NodeAction): W {
  const held = checkHolder(world, actor, action)
  if (isMachineAction(action)) return requestOfProvider(held, actor.uid, action)
  if ('uid' in action && !passesFence(held, action)) return held
  switch (action.kind) {
    case 'AddFinalizer':
      return changeFinalizer(held, actor, true)
    case 'RemoveFinalizer':
      return changeFinalizer(held, actor, false)
    case 'SetCluster':
      return setCluster(held, action)
    case 'MarkNode':
      return changeNode(held, action.node, (node) => ({ ...node, mark: Number(action.bootId.slice('boot-'.length)) }))
    case 'CordonNode':
      return changeNode(checkCordon(held, action.node), action.node, (node) => ({
        ...node,
        cordon: 'ours',
        owned: true,
      }))
    case 'GuardNode':
    case 'RestartDeployment':
    case 'EvictPod':
      return held
    case 'SuspectNode':
      return suspect(held, action)
    case 'LabelNode':
      return changeNode(held, action.node, (node) => ({ ...node, taints: action.taints }))
    case 'ReleaseNode':
      return release(held, action)
    case 'DrainNode':
      return drain(held, action)
    case 'DeleteCluster':
      return deleteCluster(held, action.resourceVersion)
    case 'CreateMachine':
    case 'UpdateGroup':
    case 'DeleteNode':
    case 'CarryOver':
    case 'CreateFreeze':
    case 'CreateJob':
    case 'DeleteJob':
    case 'WritePlaceholder':
      throw new Error(`a restart must not plan ${action.kind}`)
    default:
      return assertNever(action)
  }
}

const ON_NODES: ReadonlySet<NodeAction['kind']> = new Set([
  'MarkNode',
  'CordonNode',
  'LabelNode',
  'DrainNode',
  'StopMachine',
  'RebootMachine',
  'ApplySettings',
  'StartMachine',
  'TerminateMachine',
  'ReleaseNode',
  'SuspectNode',
  'EvictPod',
])

function checkHolder<W extends NodesWorld>(world: W, { operation, uid }: Actor, { kind }: NodeAction): W {
  if (!ON_NODES.has(kind)) return world
  const lock = world.cluster.status?.operation
  return blame(
    world,
    lock?.uid === uid,
    `N8: ${operation} does ${kind} while ${lock?.name ?? 'nobody'} holds the cluster`,
  )
}

export const changeOperation = <W extends NodesWorld>(
  world: W,
  uid: string,
  change: (operation: NodeOperation) => NodeOperation,
): W => {
  const serial = world.serial + 1
  const operations = world.operations.flatMap((operation) => {
    if (operation.metadata.uid !== uid) return [operation]
    const next = change(operation)
    const { deletionTimestamp, finalizers = [] } = next.metadata
    if (deletionTimestamp !== undefined && finalizers.length === 0) return []
    return [{ ...next, metadata: { ...next.metadata, resourceVersion: String(serial) } }]
  })
  return { ...world, serial, operations }
}

function changeFinalizer<W extends NodesWorld>(world: W, { uid }: Actor, present: boolean): W {
  return changeOperation(world, uid, (operation) => {
    const others = (operation.metadata.finalizers ?? []).filter((name) => name !== Finalizer.nodeOperation)
    const finalizers = present ? [...others, Finalizer.nodeOperation] : others
    return { ...operation, metadata: { ...operation.metadata, finalizers } }
  })
}

/** The status of an operation, fenced by the version it was planned from. */
export function writeOperation<W extends NodesWorld>(
  world: W,
  operation: NodeOperation,
  status: NodeOperationStatus,
): W {
  const { uid, resourceVersion } = operation.metadata
  const present = world.operations.find(({ metadata }) => metadata.uid === uid)
  if (present === undefined || present.metadata.resourceVersion !== resourceVersion) return world
  return changeOperation(world, uid ?? '', (before) => ({ ...before, status }))
}

function setCluster<W extends NodesWorld>(world: W, action: Extract<NodeAction, { kind: 'SetCluster' }>): W {
  if (world.cluster.metadata.resourceVersion !== action.resourceVersion) return world
  const checked = checkCluster(world, action.status)
  return rememberClaims(writeCluster(checked, action.status), world.cluster.status)
}

/** Marks the cluster as being deleted. The object remains while something else still holds it. */
function deleteCluster<W extends NodesWorld>(world: W, resourceVersion: string): W {
  const { metadata, status } = world.cluster
  if (metadata.resourceVersion !== resourceVersion) return world
  const whole = blame(world, world.members.length === 0, 'Destroy: the cluster is deleted and has machines left')
  const deletionTimestamp = formatTimestamp(world.now)
  const going = { ...whole, cluster: { ...whole.cluster, metadata: { ...metadata, deletionTimestamp } } }
  return writeCluster(going, status ?? {})
}

function writeCluster<W extends NodesWorld>(world: W, status: ManagedClusterStatus): W {
  const serial = world.serial + 1
  const metadata = { ...world.cluster.metadata, resourceVersion: String(serial) }
  return { ...world, serial, cluster: { ...world.cluster, metadata, status } }
}

/** Records how many times each node had really booted when it was claimed. */
function rememberClaims<W extends NodesWorld>(world: W, before: ManagedClusterStatus | undefined): W {
  const old = new Set(before?.operation?.batch?.nodes.map(({ name }) => name))
  const claimed = new Set(world.cluster.status?.operation?.batch?.nodes.map(({ name }) => name))
  if (old.size === 0 && claimed.size === 0) return world
  const members = world.members.map((member) => {
    if (!claimed.has(member.name)) {
      const { claimedAt: _over, ...rest } = member
      return rest
    }
    return old.has(member.name) ? member : { ...member, claimedAt: member.machine.boot }
  })
  return { ...world, members }
}

interface Fenced {
  readonly node: string
  readonly uid: string
  readonly resourceVersion: string
}

function passesFence(world: NodesWorld, { node, uid, resourceVersion }: Fenced): boolean {
  const present = memberNamed(world, node)?.node
  return present?.uid === uid && String(present.version) === resourceVersion
}

function suspect<W extends NodesWorld>(
  world: W,
  { node: name, change, beforeChange }: Extract<NodeAction, { kind: 'SuspectNode' }>,
): W {
  return changeNode(checkRelease(world, name, change === 'Uncordon'), name, (node) => {
    const { suspect: _annotation, beforeChange: _before, ...forgotten } = node
    const { cordon: _cordon, ...uncordoned } = forgotten
    const cordoned = { ...node, cordon: 'suspect', suspect: true, ...(beforeChange && { beforeChange }) } as const
    const closed = { ...node, cordon: 'foreign' } as const
    const repeated = { ...node, restartId: undefined }
    return { Cordon: cordoned, Uncordon: uncordoned, Forget: forgotten, Repeat: repeated, Close: closed }[change]
  })
}

function release<W extends NodesWorld>(world: W, action: Extract<NodeAction, { kind: 'ReleaseNode' }>): W {
  const checked = checkRelease(world, action.node, action.uncordon)
  return changeNode(checked, action.node, ({ mark: _mark, owned: _owned, cordon, ...node }) => ({
    ...node,
    restartId: action.restartId ?? node.restartId,
    ...(action.uncordon || cordon === undefined ? {} : { cordon }),
  }))
}

/** Evicts the pods that may be evicted. With Force, it removes all pods once the deadline has passed. */
function drain<W extends NodesWorld>(world: W, { node, startedAt }: Extract<NodeAction, { kind: 'DrainNode' }>): W {
  const present = memberNamed(world, node)?.node
  if (present === undefined || present.pods === 0) return world
  const forced = world.cluster.spec.drain.onTimeout === 'Force' && world.now > startedAt
  if (present.blocked === true && !forced) return world
  return changeNode(world, node, ({ blocked: _gone, ...rest }) => ({ ...rest, pods: 0 }))
}
