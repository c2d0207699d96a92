/** The entry point of the process. It handles signals, runs the CLI and exits with the CLI's exit code. */
import { basename } from 'node:path'
import { isatty } from 'node:tty'
import type { CliIo } from './cli/cli-io.ts'
import { ENDING_SIGNALS, type EndingSignal, Interrupt, interruptCode, SIGNALS_TO_FORCE } from './cli/interrupt.ts'
import { isUnderNohup } from './cli/processes/nohup.ts'
import { runCli } from './cli/program.ts'
import { guardStandardStreams } from './cli/terminal/standard-streams.ts'
import { processEnv } from './config.ts'

const PARENT_POLL_MS = 200

const streams = guardStandardStreams()
const interrupt = new AbortController()
const listeners = new Set<(signal: EndingSignal) => void>()
const ignoresHangup = isUnderNohup()
let signals = 0
let hasGotSignal = false
endWithNpx()
for (const signal of ENDING_SIGNALS) {
  process.on(signal, () => {
    hasGotSignal = true
    if (signal === 'SIGHUP' && ignoresHangup) return
    interrupt.abort(new Interrupt(signal))
    for (const listener of listeners) listener(signal)
    // A signal counts towards a forced exit only if no command listens. A listening command escalates by itself and
    // must be able to clean up.
    if (listeners.size === 0) signals += 1
    if (signals < SIGNALS_TO_FORCE) return
    process.stderr.write(
      'kobe: exiting without cleanup; `kobe list` shows leftover leases, `kobe down` stops leftover servers\n',
    )
    process.exit(interruptCode(interrupt.signal))
  })
}

/** The name by which the program was started. kubectl runs a plugin as `kubectl-kobe`, and its completion as `kubectl_complete-kobe`. */
const invokedAs = basename(process.argv[1] ?? '').replace(/\.js$/, '')
const args = process.argv.slice(2)

const exitCode = await runCli({
  argv: invokedAs === 'kubectl_complete-kobe' ? ['__complete', ...args] : args,
  program: invokedAs === 'kubectl-kobe' ? 'kubectl kobe' : 'kobe',
  env: processEnv(),
  cwd: process.cwd(),
  stdout: process.stdout,
  stderr: process.stderr,
  stdoutClosed: streams.stdoutClosed,
  signal: interrupt.signal,
  ignoresHangup,
  onSignal(listener) {
    listeners.add(listener)
    return () => listeners.delete(listener)
  },
  ...terminal(),
})
// The command has finished cleaning up, so a single signal may now end the process while it waits for a slow reader of its output.
listeners.add(() => process.exit(interruptCode(interrupt.signal)))
await streams.exit(exitCode)

/** Returns the function that prompts the user, or nothing unless both stdin and stderr are terminals. */
function terminal(): Pick<CliIo, 'ask'> {
  if (!isatty(0) || process.stderr.isTTY !== true) return {}
  return {
    async ask(question) {
      const { createInterface } = await import('node:readline/promises')
      const reader = createInterface({ input: process.stdin, output: process.stderr })
      try {
        return await reader.question(question, { signal: interrupt.signal })
      } finally {
        reader.close()
      }
    },
  }
}

/**
 * Sends this process SIGTERM when its parent has ended, if it runs as `npx kobe`. npm forwards a signal only to the
 * shell that it puts between itself and Kobe, so Kobe would otherwise run on, and keep its leases.
 * `hasGotSignal` prevents that after a signal to the whole process group, such as a hangup, which has ended the shell too.
 */
function endWithNpx(): void {
  const env = processEnv()
  if (env['npm_lifecycle_event'] !== 'npx' || !/^['"]?kobe['"]?$/.test(env['npm_lifecycle_script'] ?? '')) return
  // The variable is removed, because a Kobe that this one starts, as with `kobe up --detach`, must outlive its parent.
  Reflect.deleteProperty(env, 'npm_lifecycle_script')
  const parent = process.ppid
  const timer = setInterval(() => {
    if (process.ppid === parent) return
    clearInterval(timer)
    // A signal to the process group may not have been handled yet.
    setTimeout(() => hasGotSignal || process.kill(process.pid, 'SIGTERM'), PARENT_POLL_MS).unref()
  }, PARENT_POLL_MS).unref()
}
