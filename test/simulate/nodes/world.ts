/**
 * A managed cluster as an immutable value: machines, Nodes, the ManagedCluster and its operations. Every change creates a new value that
 * shares the unchanged parts, so a world can be explored, replayed and compared. True state and reported state are kept apart: a machine
 * has a real boot count, while its Node shows the boot that its kubelet last reported.
 */

import type { Taint } from '../../../src/api/builtin/node.ts'
import type { ManagedCluster, NodeType } from '../../../src/api/v1alpha1/managed-cluster.ts'
import type { NodeOperation } from '../../../src/api/v1alpha1/node-operation.ts'
import type { BeforeChange, Freeze, NodeGuards } from '../../../src/core/nodes/model.ts'
import type {
  MachineFailure,
  MachineRequestKind,
  MachineState,
  Settings,
} from '../../../src/core/nodes/provider-facts.ts'

export interface SimMachine {
  readonly state: MachineState
  readonly settings: Settings
  /** How many times it has booted. */
  readonly boot: number
  /** Why the last request failed. */
  readonly failure?: MachineFailure | undefined
  /** A stop request got no response and will still take effect. */
  readonly lateStop?: boolean
  /** The machine requests a restart, and keeps requesting one after it has restarted. */
  readonly restartRequired?: boolean
  /** The machine boots, but nothing on it ever responds. */
  readonly dead?: true | undefined
  /** The machine has long been unresponsive, and a restart fixes it. */
  readonly hung?: true | undefined
  /** Its etcd member does not respond, although the machine is running. */
  readonly sick?: true
  /** `removed` means that its etcd is no longer a member. `zombie` means that the member with its name belongs to a deleted machine. */
  readonly member?: 'removed' | 'zombie'
}

export interface SimNode {
  readonly uid: string
  readonly version: number
  /** The readiness that the API shows, which may be stale. */
  readonly ready: boolean
  /** The boot that its kubelet reported last. */
  readonly boot: number
  /** Who really cordoned the node, regardless of the annotation. */
  readonly cordon?: 'ours' | 'foreign' | 'suspect'
  /** Whether the annotation says that Kobe cordoned the node. */
  readonly owned?: true
  /** Whether the annotation says that Kobe cordoned the node as suspect. */
  readonly suspect?: true
  readonly beforeChange?: BeforeChange
  /** The boot recorded in the mark. */
  readonly mark?: number
  readonly restartId?: string | undefined
  /** Pods that have to be moved before it may go down. */
  readonly pods: number
  /** A budget does not allow their eviction. */
  readonly blocked?: true
  readonly doNotDisrupt?: true
  readonly guards?: NodeGuards
  readonly taints?: readonly Taint[]
}

export interface SimMember {
  readonly name: string
  readonly type: NodeType
  readonly group: string
  readonly zone?: string
  readonly machine: SimMachine
  readonly node?: SimNode
  /** The machine's true boot count when it was claimed. */
  readonly claimedAt?: number
}

/** What the provider does with a machine that is started. */
export interface SimRules {
  /** An offering for which there is no capacity. */
  readonly noRoomFor?: string
  /** An offering that the provider refuses. */
  readonly refused?: string
  /** Requests that always fail, with this code. */
  readonly fails?: Partial<Record<MachineRequestKind, string>>
  /** Machines can only be restarted in place. */
  readonly rebootOnly?: true
}

/** The provider's current fault. */
export interface ProviderFault {
  /** The next request is refused, times out without effect, or (a stop) times out and takes effect later. */
  readonly nextRequest?: 'Refused' | 'Transient' | 'late'
  /** The time since which the provider has not responded. */
  readonly downSince?: number
  readonly isPermanent?: boolean
  /** The provider reports this state for one machine, regardless of its true state. An undefined `machine` omits it. */
  readonly reports?: { readonly name: string; readonly machine: SimMachine | undefined }
}

export const NO_CAPACITY: MachineFailure = {
  code: 'InsufficientCapacity',
  message: 'no host has room for it',
  request: 'StartMachine',
  afterAccepting: true,
}

export interface NodesWorld {
  readonly now: number
  readonly serial: number
  readonly cluster: ManagedCluster
  readonly operations: readonly NodeOperation[]
  readonly members: readonly SimMember[]
  readonly freezes: readonly Freeze[]
  readonly rules: SimRules
  readonly fault?: ProviderFault | undefined
  /** Another operator has marked a node. */
  readonly hasRival?: boolean
  /** Machines on which this process has acted, and for which operation. Lost in a crash. */
  readonly attempted: ReadonlyMap<string, string>
  /** The violations so far, each as `N1: sentence`. */
  readonly violations: readonly string[]
}

export const blame = <W extends NodesWorld>(world: W, holds: boolean, message: string): W =>
  holds ? world : { ...world, violations: [...world.violations, message] }

export const memberNamed = ({ members }: NodesWorld, name: string): SimMember | undefined =>
  members.find((member) => member.name === name)

export const changeMember = <W extends NodesWorld>(
  world: W,
  name: string,
  change: (member: SimMember) => SimMember,
): W => ({ ...world, members: world.members.map((member) => (member.name === name ? change(member) : member)) })

export const changeMachine = <W extends NodesWorld>(world: W, name: string, change: Partial<SimMachine>): W =>
  changeMember(world, name, (member) => ({ ...member, machine: { ...member.machine, ...change } }))

/** A write to the Node: it gets a new version. */
export const changeNode = <W extends NodesWorld>(world: W, name: string, change: (node: SimNode) => SimNode): W =>
  changeMember(world, name, (member) =>
    member.node === undefined
      ? member
      : { ...member, node: { ...change(member.node), version: member.node.version + 1 } },
  )

/** Whether etcd runs on it. */
export const holdsEtcd = ({ members }: NodesWorld, { type }: SimMember): boolean =>
  type === (members.some((member) => member.type === 'etcd') ? 'etcd' : 'control')

export const answers = ({ machine }: SimMember): boolean => machine.state === 'Running' && machine.dead !== true

/** Whether its etcd serves as a member. */
export const etcdAnswers = (member: SimMember): boolean =>
  answers(member) && member.machine.sick !== true && member.machine.member === undefined

/** The members that etcd lists. */
export const etcdMembers = (world: NodesWorld): SimMember[] =>
  world.members.filter((member) => holdsEtcd(world, member) && member.machine.member !== 'removed')

/** Reports whether the machine is really running and its Node, if it has one, is Ready with the current boot. */
export const serves = (member: SimMember): boolean =>
  answers(member) && (member.node === undefined || (member.node.ready && member.node.boot === member.machine.boot))
