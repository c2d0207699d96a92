import type { Clock } from '../client/retry.ts'
import type { EndingSignal } from './interrupt.ts'
import type { Sink } from './terminal/output.ts'

export interface CliIo {
  readonly argv: readonly string[]
  readonly env: Readonly<Record<string, string | undefined>>
  readonly cwd: string
  readonly stdout: Sink
  readonly stderr: Sink
  /** Resolves when nobody reads stdout any more. */
  readonly stdoutClosed?: Promise<void>
  readonly signal: AbortSignal
  /** What the user typed to get here: `kobe`, or `kubectl kobe` for the plugin. */
  readonly program?: string
  readonly onSignal?: (listener: (signal: EndingSignal) => void) => () => void
  /** Prompts the user; absent without a terminal. */
  readonly ask?: (question: string) => Promise<string>
  /** Times the retries and polls. Default: the system's. */
  readonly clock?: Clock
}
