/** Stops the host and member processes that a crashed `kobe up` left running, and keeps their files. */
import { basename } from 'node:path'
import { createEmbeddedBackend } from '../../../backends/embedded/embedded-backend.ts'
import { createLauncher, memberNodeFlags } from '../../../backends/embedded/launcher.ts'
import { stopMember } from '../../../backends/embedded/lifecycle/stop-all.ts'
import { systemClock } from '../../../kube/clock.ts'
import { silentLog } from '../../../kube/log.ts'
import type { StateDir } from '../../../operator/start/state-dir.ts'
import { UserError } from '../../user-error.ts'

/** Stops the processes that belong to the state directory, and returns how many of them were running. */
export async function stopLeftovers(dir: StateDir): Promise<number> {
  const common = { clock: systemClock, log: silentLog }
  const backend = createEmbeddedBackend({ stateDir: dir.path, ...common })
  const hosts = createLauncher({ stateDir: dir.path, nodeFlags: memberNodeFlags, ...common })
  const name = basename(dir.host)
  try {
    const members = await backend.stopAll()
    const host = await stopMember(() => hosts.stop(name, 'host'), systemClock)
    const stuck = [...members.stuck, ...(host === 'stuck' ? ['the host API'] : [])]
    if (stuck.length > 0) {
      throw new UserError(`could not stop ${stuck.join(', ')}`, {
        fix: 'find their processes with `ps`, kill them, and run `kobe down` again',
      })
    }
    return members.running + (host === 'stopped' ? 1 : 0)
  } finally {
    await backend.close()
    await hosts.close()
  }
}
