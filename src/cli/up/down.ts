/** `kobe down`: stops a running `kobe up`, or the processes that a crashed one left. */

import { existsSync } from 'node:fs'
import { isAlive, type ProcessIdentity, signalProcess } from '../../backends/embedded/processes/process-identity.ts'
import { plural } from '../../base/plural.ts'
import { systemClock } from '../../kube/clock.ts'
import { refuseForeignEntries, removeStateDir, type StateDir, stateDirAt } from '../../operator/start/state-dir.ts'
import { isKobeState } from '../../operator/start/state-owner.ts'
import type { Output } from '../output.ts'
import { EXIT, UserError } from '../user-error.ts'
import { stopLeftovers } from './leftovers.ts'
import { runningProcess } from './run-lock.ts'
import { readSettings } from './settings.ts'

const STOP_TIMEOUT_MS = 30_000
const LEFT_ON_HOST =
  'warning: this state had no embedded host, and this command neither checks nor changes another host. Unless you deleted them, ' +
  'pools and leases are still there, and k3s, vkobe and capi members keep running. To list them, run `kubectl get kobe -A` on that ' +
  'host. Start Kobe there again before you delete the leases and pools. The CRDs also stay, as do the AccessPolicy local-admin and ' +
  'the admin token in the Secret kobe-local-admin, if `kobe up` created them.'

interface DownOptions {
  readonly stateDir: string
  readonly purge: boolean
}

export async function runDown({ stateDir, purge }: DownOptions, output: Output): Promise<void> {
  const dir = stateDirAt(stateDir)
  if (purge) refuseForeignEntries(dir)
  if (!isKobeState(dir.path)) {
    output.line(`Nothing is running here: ${stateDir} ${absence(stateDir)}`)
    return
  }
  // Read before the stop, because a Kobe that runs in memory deletes its own state.
  const hasNoHost = !existsSync(dir.host) && [dir.hostKubeconfig, dir.members].some(existsSync)
  const running = await runningProcess(dir.lockFile)
  if (running !== undefined) {
    output.progress(`stopping process ${running.pid}`)
    await stop(running, dir)
  }
  const left = existsSync(dir.path) ? await stopLeftovers(dir) : 0
  if (purge) removeStateDir(dir)
  output.progressDone()
  output.line(describe(running !== undefined, left, dir))
  if (hasNoHost && !isKobeState(dir.path)) output.note(LEFT_ON_HOST)
}

async function stop(running: ProcessIdentity, dir: StateDir): Promise<void> {
  await signalProcess(running, 'SIGTERM')
  const deadline = systemClock.monotonic() + STOP_TIMEOUT_MS
  while (await isAlive(running)) {
    if (systemClock.monotonic() > deadline) {
      throw new UserError(`process ${running.pid} did not stop within ${STOP_TIMEOUT_MS / 1000} s`, {
        fix: `check ${dir.operatorLog}; it is safe to \`kill -9 ${running.pid}\` and run \`kobe down\` again`,
        exitCode: EXIT.timeout,
      })
    }
    await systemClock.after(50)
  }
}

const absence = (path: string): string => (existsSync(path) ? 'holds no state of Kobe' : 'does not exist')

function describe(stopped: boolean, left: number, dir: StateDir): string {
  const what = stopped
    ? 'Stopped'
    : left > 0
      ? `Stopped ${plural(left, 'process', 'processes')} left by an earlier run`
      : 'Nothing was running'
  if (!isKobeState(dir.path)) return `${what}; the state is removed.`
  if (ranInMemory(dir))
    return `${what}; embedded clusters that were in memory are gone. --purge removes the rest of the state.`
  return `${what}; the state is kept.`
}

function ranInMemory(dir: StateDir): boolean {
  try {
    return readSettings(dir.settingsFile).storage === 'memory'
  } catch {
    // The stop has succeeded, and the next start reports the damaged file.
    return false
  }
}
