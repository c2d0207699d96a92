import type { Clock } from '../client/retry.ts'
import type { ClosableKubeClient, KubeClientOptions } from '../kube/client/kube-client.ts'
import type { ServerClock } from '../kube/server-clock.ts'
import type { Caller } from '../runs/caller.ts'
import type { EndingSignal } from './interrupt.ts'
import type { Sink } from './terminal/output.ts'

export interface UserCluster {
  readonly client: ClosableKubeClient
  readonly credentials: KubeClientOptions
  /** The API server's clock, from the first response on. Use it for every time that is stored in the cluster or compared with one. */
  readonly clock: ServerClock
  readonly context: string
  /** The API server's URL, without any user name and password, so that it is safe to print. */
  readonly server: string
}

/** Replaces the clusters of the kubeconfig and the user's programs, so that months of command lines can run on a virtual clock. */
export interface VirtualWorld {
  clusterOf(context: string | undefined): UserCluster
  callerOf(own: Caller, cluster: UserCluster): Caller
}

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
  readonly virtual?: VirtualWorld
}
