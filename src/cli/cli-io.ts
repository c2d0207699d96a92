import type { Clock } from '../client/retry.ts'
import type { EndingSignal } from './interrupt.ts'
import type { Sink } from './terminal/output.ts'

export interface CliIo {
  readonly argv: readonly string[]
  readonly env: Readonly<Record<string, string | undefined>>
  readonly cwd: string
  readonly stdout: Sink
  readonly stderr: Sink
  /** A promise that resolves when the reader of stdout has closed the pipe. */
  readonly stdoutClosed?: Promise<void>
  readonly signal: AbortSignal
  /** Whether the process runs under `nohup`, so that SIGHUP does not abort `signal`. */
  readonly ignoresHangup?: boolean
  /** The name by which the user called the CLI: `kobe`, or `kubectl kobe` for the plugin. */
  readonly program?: string
  readonly onSignal?: (listener: (signal: EndingSignal) => void) => () => void
  /** Asks the user a question and returns the answer. This function is absent if there is no terminal. */
  readonly ask?: (question: string) => Promise<string>
  /** The clock for retries and polling. Defaults to the system clock. */
  readonly clock?: Clock
  /** A `VirtualWorld` of `host/user-cluster.ts`, which only the commands that use a kubeconfig know. */
  readonly virtual?: object
}
