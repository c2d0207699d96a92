/** One part of the storm test, and its outcome. */
import type { Pki } from '../../src/embedded-kubernetes/control-plane/index.ts'

export interface Surroundings {
  readonly seed: number
  /** The number of rounds, in the part's own unit. Each part has a default. */
  readonly rounds?: number
  readonly pki: Pki
  /** A new folder, which is removed at the end. */
  readonly folder: string
  readonly say: (line: string) => void
}

export interface Outcome {
  /** A one-line summary. */
  readonly summary: string
  /** One sentence for each loss, wrong result or exceeded bound. */
  readonly wrong: readonly string[]
  /** The peak memory of the largest server in MiB, or 0 if the system does not report it. */
  readonly peakMiB: number
}

export type Part = (surroundings: Surroundings) => Promise<Outcome>
