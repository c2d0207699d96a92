/** Calls `Launcher.stop` for every member and waits for the results. The members' files are kept. */
import type { Clock } from '../../../kube/clock.ts'
import type { Launcher } from '../launcher.ts'

/** How long to wait for a member to stop. It covers SIGTERM, the SIGKILL that follows after 5 s, and the system's cleanup. */
const STOP_TIMEOUT_MS = 15_000
const POLL_MS = 25

export interface StopReport {
  /** The number of members that were running. */
  readonly running: number
  /** The names of the members that could not be stopped in time. Normally there are none. */
  readonly stuck: readonly string[]
}

export async function stopAllMembers(launcher: Launcher, clock: Clock): Promise<StopReport> {
  const members = await launcher.list()
  const ends = await Promise.all(members.map(({ name, uid }) => stopMember(() => launcher.stop(name, uid), clock)))
  return {
    running: ends.filter((end) => end !== 'was not running').length,
    stuck: members.filter((_, position) => ends[position] === 'stuck').map(({ name }) => name),
  }
}

export async function stopMember(
  stop: () => Promise<{ readonly gone: boolean }>,
  clock: Clock,
): Promise<'was not running' | 'stopped' | 'stuck'> {
  if ((await stop()).gone) return 'was not running'
  const deadline = clock.monotonic() + STOP_TIMEOUT_MS
  while (clock.monotonic() < deadline) {
    await clock.after(POLL_MS)
    if ((await stop()).gone) return 'stopped'
  }
  return 'stuck'
}
