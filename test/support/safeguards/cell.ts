/** The cluster of one cell of the table: what a hazard can do to it, and what happens to its pods and machines. */

import { CONFIG_MAPS } from '../../../src/api/builtin/core.ts'
import { NODES } from '../../../src/api/builtin/node.ts'
import { PODS } from '../../../src/api/builtin/pod.ts'
import { type MachineRecord, newRecord } from '../../../src/providers/simulated/machine-life.ts'
import { dataOf, recordsOf } from '../../../src/providers/simulated/machine-map.ts'
import { type FakeApiServer, isPoweredOff, isReady, type Stored } from '../../explore/clusters/api-server.ts'
import { MACHINES } from '../../explore/clusters/run-scenario.ts'
import { scripted } from '../../explore/clusters/tenants.ts'
import type { FakeClock } from '../fakes/fake-clock.ts'
import type { Hazard, Traits } from './hazard.ts'

export type Trace = (line: string) => void
type Listener<T> = (value: T) => void

export interface Check {
  readonly role: 'Service' | 'Recovery'
  passes(): boolean
}

export const NEW_IMAGE = { image: 'v2' }

const numbered = (from: number, count: number): string[] =>
  Array.from({ length: count }, (_, index) => `worker-${from + index}`)

export function workersOf({ chosen = 2, bystanders = 0, staying = chosen }: Hazard, { fate }: Traits) {
  return {
    chosen: numbered(1, chosen),
    bystanders: numbered(1 + chosen, bystanders),
    staying: numbered(1 + chosen + bystanders, fate === 'removed' ? staying : 0),
  }
}

export const appOf = ({ metadata }: Stored): string => metadata.labels?.app

const isGoingDown = (machine: MachineRecord | undefined): boolean =>
  machine?.state === 'Stopping' || machine?.state === 'Terminating' || machine?.upgradingTo !== undefined

export class Cell {
  readonly api: FakeApiServer
  readonly clock: FakeClock
  readonly way: Traits
  readonly chosen: readonly string[]
  readonly companions: readonly string[]
  /** The chosen workers and their companions. */
  readonly taken: readonly string[]
  /** The workers that are meant to take the pods: changed, new or staying ones. */
  readonly targets: Set<string>
  /** The workers that were restarted, upgraded, terminated or called deletable, in that order of time. */
  readonly wentDown: string[] = []
  readonly harms: string[] = []
  /** What has happened to nodes, pods and machines, in order. */
  readonly actions: string[] = []
  /** Every message of the operation so far. */
  readonly messages = new Set<string>()
  readonly warnings = new Set<string>()
  /** The user's health check, which a hazard may set before the operation begins. */
  check: Check | undefined
  readonly #trace: Trace | undefined
  readonly #deadWorker: string | undefined
  readonly #targetListeners: Listener<string>[] = []
  readonly #downListeners: Listener<string>[] = []
  readonly #endListeners: (() => void)[] = []

  constructor(world: Pick<Cell, 'api' | 'clock'>, hazard: Hazard, way: Traits, trace?: Trace) {
    const { chosen, staying } = workersOf(hazard, way)
    this.api = world.api
    this.clock = world.clock
    this.way = way
    this.chosen = chosen
    this.companions = hazard.companions ?? []
    this.taken = [...chosen, ...this.companions]
    this.targets = new Set(staying)
    this.#trace = trace
    this.#deadWorker = hazard.deadWorker
    this.api.listeners.push(({ type, object, old }) => {
      if (object.kind === 'Node' && type !== 'DELETED') this.#nodeChanged(object, old)
      else if (object.kind === 'ConfigMap' && object.metadata.name === MACHINES.name) this.#machinesChanged(object, old)
      else if (trace && object.kind === 'Pod' && type === 'MODIFIED') this.#tracePod(object, old)
    })
  }

  say(text: string): void {
    this.#trace?.(`${String(Math.round(this.clock.monotonic() / 1000)).padStart(6)}s ${text}`)
  }

  note(action: string): void {
    this.actions.push(action)
  }

  harm(sentence: string): void {
    if (this.harms.includes(sentence)) return
    this.say(`HARM: ${sentence}`)
    this.harms.push(sentence)
  }

  node = (name: string): Stored | undefined => this.api.all(NODES).find(({ metadata }) => metadata.name === name)

  /** Returns the pods of an app, or of the apps that share a Service. */
  pods = (name: string): Stored[] =>
    this.api.all(PODS).filter((pod) => appOf(pod) === name || pod.metadata.labels?.service === name)

  /** A pod's status stays Ready for a while after its machine has gone, so the Node has to be looked at too. */
  serving = (name: string): Stored[] =>
    this.pods(name).filter((pod) => {
      const node = this.node(pod.spec.nodeName)
      return isReady(pod) && node !== undefined && !isPoweredOff(node)
    })

  machines = (): ReadonlyMap<string, MachineRecord> => recordsOf(this.api.get(CONFIG_MAPS, MACHINES))

  /** Asks the simulated cloud for a change, as somebody other than Kobe. */
  request(name: string, state: 'Stopping' | 'Starting' | 'Terminating'): void {
    this.#store(name, { ...this.machines().get(name)!, state, since: this.clock.now() })
  }

  launch(name: string, change: object = NEW_IMAGE, zone?: string): void {
    const settings = { ...this.machines().values().next().value?.settings, ...change }
    this.#store(
      name,
      newRecord({ name, type: 'worker', group: 'workers', settings, ...(zone && { zone }) }, this.clock.now()),
    )
  }

  patchNode(name: string, patch: object): void {
    if (this.node(name)) this.api.patch(NODES, { name }, patch)
  }

  taint(name: string, ...taints: object[]): void {
    this.patchNode(name, { spec: { taints: [...(this.node(name)?.spec.taints ?? []), ...taints] } })
  }

  /** Sets annotations of the simulated kubelet, given without their prefix. */
  script(object: Stored, script: Readonly<Record<string, string>>): void {
    const type = object.kind === 'Node' ? NODES : PODS
    if (this.api.all(type).some(({ metadata }) => metadata.uid === object.metadata.uid))
      this.api.patch(type, object.metadata, { metadata: { annotations: scripted(script) } })
  }

  /** Calls the listener for the staying workers at once, and for each other target when it has changed or joined. */
  onTarget(listener: Listener<string>): void {
    for (const name of this.targets) listener(name)
    this.#targetListeners.push(listener)
  }

  /** The listener may change each pod that is created from now on, as a mutating webhook does. */
  onAdmission(listener: Listener<Stored>): void {
    const { admit } = this.api
    this.api.admit = (pod) => {
      admit(pod)
      listener(pod)
    }
  }

  /** Calls the listener for each pod that is placed on a target from now on, before its containers start. */
  onPodOnTarget(listener: Listener<Stored>): void {
    this.api.listeners.push(({ type, object, old }) => {
      const isPlaced = object.kind === 'Pod' && type !== 'EVICTED' && !old?.spec.nodeName
      if (isPlaced && this.targets.has(object.spec.nodeName)) queueMicrotask(() => listener(object))
    })
  }

  onEviction(listener: Listener<Stored>): void {
    this.api.listeners.push(({ type, object }) => type === 'EVICTED' && listener(object))
  }

  onDown(listener: Listener<string>): void {
    this.#downListeners.push(listener)
  }

  onEnd(listener: () => void): void {
    this.#endListeners.push(listener)
  }

  goesDown(name: string, how: string): void {
    this.say(`${name} ${how}`)
    if (!this.wentDown.includes(name)) this.wentDown.push(name)
    for (const listener of this.#downListeners) listener(name)
  }

  end(): void {
    for (const listener of this.#endListeners) listener()
  }

  #store(name: string, record: MachineRecord): void {
    this.api.patch(CONFIG_MAPS, MACHINES, { data: dataOf(new Map([[name, record]])) })
  }

  #nodeChanged({ metadata: { name }, status }: Stored, old: Stored): void {
    const differs = (key: string): boolean => status?.nodeInfo?.[key] !== old.status?.nodeInfo?.[key]
    const hasGone = this.wentDown.includes(name)
    const isTarget = old
      ? hasGone && ['bootID', 'kubeletVersion'].some(differs)
      : hasGone || !this.companions.includes(name)
    if (!isTarget || this.targets.has(name) || name === this.#deadWorker) return
    this.targets.add(name)
    this.say(`${name} ${old ? 'has changed' : 'joins'}`)
    // A write from here would reach the other listeners before the change that caused it.
    for (const listener of this.#targetListeners) queueMicrotask(() => listener(name))
  }

  #machinesChanged(machines: Stored, old: Stored): void {
    const before = recordsOf(old)
    for (const [name, machine] of recordsOf(machines))
      if (
        machine.type === 'worker' &&
        name !== this.#deadWorker &&
        isGoingDown(machine) &&
        !isGoingDown(before.get(name))
      )
        this.goesDown(name, `is ${machine.upgradingTo ? 'upgrading' : machine.state.toLowerCase()}`)
  }

  #tracePod(pod: Stored, old: Stored): void {
    const { metadata, spec } = pod
    if (spec.nodeName !== old.spec.nodeName) this.say(`${metadata.name} is placed on ${spec.nodeName}`)
    else if (isReady(pod) !== isReady(old) && metadata.deletionTimestamp === undefined)
      this.say(`${metadata.name} is ${isReady(pod) ? 'Ready' : 'not Ready'} on ${spec.nodeName}`)
  }
}
