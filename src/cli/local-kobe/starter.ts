/** Ties the background process of `kobe up --detach` to the command that started it, until Kobe is ready. */
import { isProcessGone } from '../../client/process-gone.ts'
import { processEnv } from '../../config.ts'
import { stateDirAt } from '../../operator/start/state-dir.ts'
import { runningProcess } from './run-lock.ts'

/** The variable in which the command passes its process ID to the background process. */
export const STARTER = 'KOBE_STARTER_PID'
const POLL_MS = 200

/**
 * Stops this process if its starter ends before Kobe is ready. A starter that is killed, as at the timeout of a CI job,
 * cannot do that itself, and nobody would know of the process that it leaves.
 */
export function endWithStarter(stateDir: string): void {
  const starter = Number(processEnv()[STARTER])
  // The variable is removed, because a Kobe that a child of this one starts would take it for its own.
  Reflect.deleteProperty(processEnv(), STARTER)
  if (!(starter > 0)) return
  const timer = setInterval(async () => {
    if (process.ppid === starter && !isProcessGone(starter)) return
    clearInterval(timer)
    const running = await runningProcess(stateDirAt(stateDir).lockFile)
    if (running?.pid !== process.pid || running.starting) process.kill(process.pid, 'SIGTERM')
  }, POLL_MS).unref()
}
