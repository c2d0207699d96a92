/**
 * One run of real controller code against a world. The session records the world around each write, so a crash or a pause at
 * any write costs no further run. A paused run is resumed by replaying it from its start and swapping in the present world at
 * the point where it stopped: no state of a running program is part of a world.
 */
import { KubeError } from '../../../src/kube/errors.ts'
import type { KindName, World } from './world.ts'

export interface Write {
  readonly label: string
  /** Equal for writes that do the same, whatever the names and times. */
  readonly key: () => string
  readonly kind?: KindName
  readonly name: string
  /** The resourceVersion that the write is fenced with. */
  readonly version?: string | undefined
}

export interface SentWrite extends Write {
  /** Just after the plan or the previous write: reads that lead up to a write happen together with it. */
  readonly before: World
  readonly after: World
}

export interface Interruption {
  /** Index of the write whose response is lost. */
  readonly lose?: number
  /** The run paused before this write and continues in this world. */
  readonly resume?: { readonly write: number; readonly world: World }
}

const RESPONSE_LOST = new KubeError('Unreachable', 'the response was lost')

export class Session {
  world: World
  readonly writes: SentWrite[] = []
  /** Extra rules for writes to members, which depend on the plan that is being executed. */
  judge: (before: World, after: World, name: string) => World = (_before, after) => after
  readonly #interruption: Interruption
  #checkpoint: World

  constructor(world: World, interruption: Interruption) {
    this.world = world
    this.#checkpoint = world
    this.#interruption = interruption
  }

  /** A point at which the run can pause. */
  checkpoint(): void {
    const { resume } = this.#interruption
    if (resume?.write === this.writes.length) this.world = resume.world
    this.#checkpoint = this.world
  }

  /** `apply` changes `world` and returns the response, or the error with which the API server refuses. */
  send<T>(write: Write, apply: () => T | KubeError): Promise<T> {
    const isLost = this.#interruption.lose === this.writes.length
    const response = apply()
    this.writes.push({ ...write, before: this.#checkpoint, after: this.world })
    this.checkpoint()
    if (isLost) return Promise.reject(RESPONSE_LOST)
    return response instanceof KubeError ? Promise.reject(response) : Promise.resolve(response)
  }
}
