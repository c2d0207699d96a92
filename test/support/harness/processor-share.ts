/**
 * Measures the share of CPU that was available to a test. Time limits assume an otherwise idle machine, so time spent waiting for other
 * processes must not count against them.
 */
import { existsSync, readFileSync } from 'node:fs'
import { cpus } from 'node:os'

/** Milliseconds of processor time. */
interface Spent {
  readonly busy: number
  readonly total: number
  readonly ours: number
}

/**
 * Starts measuring. The returned function reports the share of all CPUs that other processes left unused, from 0 to 1. On a quiet machine
 * it is 1, so multiplying a duration by it changes nothing.
 */
export async function measureShare(ours: () => Promise<number>): Promise<() => Promise<number>> {
  const before = await spent(ours)
  return async () => {
    const after = await spent(ours)
    const others = after.busy - before.busy - (after.ours - before.ours)
    const share = 1 - others / Math.max(1, after.total - before.total)
    return Math.min(1, Math.max(0, share))
  }
}

async function spent(ours: () => Promise<number>): Promise<Spent> {
  const children = await ours()
  const { user, system } = process.cpuUsage()
  let busy = 0
  let total = 0
  for (const { times } of cpus()) {
    const working = times.user + times.nice + times.sys + times.irq
    busy += working
    total += working + times.idle
  }
  const stolen = stolenMs()
  return { busy: busy + stolen, total: total + stolen, ours: children + (user + system) / 1000 }
}

const STAT = '/proc/stat'
/** The tick length of the kernel's counters, on every architecture that Node runs on. */
const MS_PER_TICK = 10

/** Returns the steal time of all CPUs (time that the hypervisor gave to other machines), which `os.cpus()` omits. Linux only. */
function stolenMs(): number {
  if (!existsSync(STAT)) return 0
  const [, , , , , , , , steal] = readFileSync(STAT, 'utf8').split(/\s+/, 9)
  return Number(steal) * MS_PER_TICK
}
