/** Runs a Node.js program, and reads what it has used from /proc, so that nothing in the program changes for being measured. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { setTimeout as pause } from 'node:timers/promises'

const TICKS_PER_SECOND = 100

export interface Usage {
  readonly cpuSeconds: number
  readonly peakMiB: number
}

/** Returns the processor time of a process, or of the children that it has waited for. */
function cpuSecondsOf(pid: number | 'self', whose: 'own' | 'children'): number {
  const fields = readFileSync(`/proc/${pid}/stat`, 'utf8').split(') ').at(-1)?.split(' ').map(Number) ?? []
  const [user = 0, system = 0] = fields.slice(whose === 'own' ? 11 : 13)
  return (user + system) / TICKS_PER_SECOND
}

/** The bench runs one such process at a time, so the time of its finished children grows by that of this one alone. */
export function startMeasured(args: readonly string[], options: { cwd: string; env: NodeJS.ProcessEnv }) {
  const before = cpuSecondsOf('self', 'children')
  const child = spawn(process.execPath, args, { ...options, stdio: ['ignore', 'pipe', 'pipe'] })
  const pid = child.pid ?? 0
  let [output, peakMiB] = ['', 0]
  for (const stream of [child.stdout, child.stderr])
    stream.on('data', (chunk) => {
      output = `${output}${chunk}`.slice(-4_000)
    })
  const isRunning = (): boolean => child.exitCode === null && child.signalCode === null
  const sampling = setInterval(() => {
    const kib = isRunning() && /VmHWM:\s+(\d+)/.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1]
    if (kib) peakMiB = Math.round(Number(kib) / 1024)
  }, 50)
  const closed = once(child, 'close').finally(() => clearInterval(sampling))
  const failure = (): Error => new Error(`${args.slice(1).join(' ')} exited with ${child.exitCode}:\n${output}`)
  return {
    /** Returns the usage so far, once the condition holds. @throws Error if the program exits first */
    async usageWhen(isReached: () => boolean): Promise<Usage> {
      while (isRunning() && !isReached()) await pause(10)
      if (!isRunning()) throw failure()
      return { cpuSeconds: cpuSecondsOf(pid, 'own'), peakMiB }
    },
    /** @throws Error if the program exits with another code */
    async usageAtExit(codes: readonly unknown[] = [0]): Promise<Usage> {
      await closed
      if (!codes.includes(child.exitCode)) throw failure()
      return { cpuSeconds: cpuSecondsOf('self', 'children') - before, peakMiB }
    },
    async [Symbol.asyncDispose]() {
      child.kill('SIGKILL')
      await closed
    },
  }
}
