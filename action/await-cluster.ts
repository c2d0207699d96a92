/** Waits for the job's cluster, and shows the progress in the job's log. */
import { createLogProgress } from '../src/cli/terminal/progress.ts'
import type { KobeApi } from '../src/client/api.ts'
import { awaitRequest } from '../src/client/await-request.ts'
import { KobeError } from '../src/client/errors.ts'
import { adviceAfterTimeout, describeWait, type UsableLease } from '../src/client/wait-for-lease.ts'
import type { Runner } from './runner.ts'

export const logProgress = (runner: Runner) =>
  createLogProgress({ write: (line) => runner.report('info', line.trimEnd()) })

interface Wait {
  readonly signal: AbortSignal
  leftMs(): number | undefined
  /** Requests a lease, and returns its ID. */
  ask(waitTimeoutMs: number | undefined): Promise<string>
}

/** The post step releases the request if the wait fails. */
export async function awaitCluster(runner: Runner, api: KobeApi, id: string, wait: Wait): Promise<UsableLease> {
  const progress = logProgress(runner)
  try {
    return await awaitRequest(api, id, {
      signal: wait.signal,
      timeoutMs: wait.leftMs(),
      onWaiting: (waiting) => progress.show(describeWait(waiting)),
      askAgain({ message }) {
        runner.report('warning', message)
        return wait.ask(wait.leftMs())
      },
    })
  } catch (error) {
    if (!(error instanceof KobeError) || error.code !== 'timeout') throw error
    throw new KobeError('timeout', error.message, { why: error.why, fix: adviceAfterTimeout(error) })
  }
}
