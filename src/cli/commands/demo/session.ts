/**
 * Provides the terminal session that the demo shows. Its `kobe` commands run as child processes, in a folder and an
 * environment of their own.
 */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { join, relative } from 'node:path'
import { createInterface } from 'node:readline'
import type { ResourceType } from '../../../api/resource.ts'
import { shellQuoted } from '../../../base/shell-quoted.ts'
import type { ClientFile } from '../../../client/target.ts'
import { processEnv } from '../../../config.ts'
import type { ObjectRef } from '../../../kube/client/client.ts'
import { createKubeClient } from '../../../kube/client/kube-client.ts'
import { systemClock } from '../../../kube/clock.ts'
import { stateDirAt } from '../../../operator/start/state-dir.ts'
import type { CommandContext } from '../../define-command.ts'
import { LAUNCHER } from '../../local-kobe/detach.ts'
import type { OnStop } from '../../local-kobe/with-stops.ts'
import type { Tone } from '../../terminal/live/line.ts'
import { EXIT, UserError } from '../../user-error.ts'

/**
 * Matches the environment variables that the demo's commands do not inherit, because they could point a command at the
 * user's own Kobe, clusters or files.
 */
const FOREIGN_VARIABLE = /^(KOBE_|KUBE|GITHUB_|OPERATOR_NAMESPACE$)/
/**
 * Matches the prefix of a line of output: its indentation, and a time or a label such as `warning: `. When a long line
 * is wrapped, the continuation lines are indented past this prefix.
 */
const INDENT = /^ *(\d\d:\d\d:\d\d +|\w+: )?/
const POLL_MS = 100
const PATIENCE_MS = 180_000

export type Say = (text?: string, tone?: Tone) => void
export type Session = Awaited<ReturnType<typeof startSession>>

/**
 * Returns the function that prints the demo's narration. With `-o json` or `-o yaml` the narration goes to stderr, so
 * that stdout has only the measured figures.
 */
export function narrator({ output, format, quiet }: CommandContext): Say {
  const isData = format === 'json' || format === 'yaml'
  return (text = '', tone = 'plain') => {
    if (!isData && !quiet) output.say(INDENT.exec(text)?.[0] ?? '', text.replace(INDENT, ''), tone)
    else if (text !== '') output.hint(text)
  }
}

interface RunOptions {
  /** The exit code that the command must return. Any other code is a failure. Defaults to 0. */
  readonly exitCode?: number
  readonly variables?: Readonly<Record<string, string | undefined>>
  readonly signal?: AbortSignal
  readonly onLine?: (line: string) => void
}

/**
 * Runs `kobe <line>` in `folder`. `line` is split at spaces, so it cannot contain quoted arguments. Even after an
 * abort, the promise settles only when the process has exited.
 */
export async function runKobe(
  folder: string,
  line: string,
  { variables, signal, onLine, exitCode = 0 }: RunOptions = {},
): Promise<void> {
  signal?.throwIfAborted()
  const inherited = Object.entries(processEnv()).filter(([name]) => !FOREIGN_VARIABLE.test(name))
  const env = { ...Object.fromEntries(inherited), HOME: folder, XDG_CONFIG_HOME: folder, ...variables }
  // `detached` gives the child its own process group, so that another Ctrl-C does not kill the command that cleans up.
  const child = spawn(process.execPath, [LAUNCHER, ...line.split(' ')], { cwd: folder, env, detached: true })
  const printed: string[] = []
  for (const input of [child.stdout, child.stderr])
    createInterface({ input }).on('line', (text) => {
      printed.push(text.trim())
      if (!signal?.aborted) onLine?.(text)
    })
  const stop = () => child.kill('SIGTERM')
  signal?.addEventListener('abort', stop)
  const [code] = await once(child, 'close').finally(() => signal?.removeEventListener('abort', stop))
  signal?.throwIfAborted()
  if (code !== exitCode)
    throw new UserError(`\`kobe ${line}\` failed in ${folder}`, { why: printed.slice(-3).join(' ') })
}

/**
 * Starts Kobe in `folder`, and returns the helpers with which the demo drives it. The cleanup that is registered with
 * `onStop` ends the session's commands and connections, but leaves Kobe running.
 */
export async function startSession(context: CommandContext, folder: string, onStop: OnStop) {
  const say = narrator(context)
  const ended = new AbortController()
  const signal = AbortSignal.any([context.signal, ended.signal])
  const commands: Promise<void>[] = []
  const variables: Record<string, string | undefined> = {}
  function kobe(line: string, { isShown = true, exitCode = 0 } = {}): Promise<void> {
    say(`$ kobe ${line}`, 'good')
    const onLine = (text: string) => isShown && text !== '' && say(`  ${text}`)
    const running = runKobe(folder, line, { variables, signal, onLine, exitCode })
    commands.push(running)
    return running
  }

  await kobe('up --detach --memory --demo nodes --http-port 0 --https-port 0', { isShown: false })
  const dir = stateDirAt(join(folder, '.kobe'))
  const { endpoint, token }: ClientFile = JSON.parse(readFileSync(dir.clientFile, 'utf8'))
  // The endpoint is set explicitly. Otherwise, if the demo's Kobe stopped, a command would look for another Kobe in the parent folders.
  Object.assign(variables, { KOBE_ENDPOINT: endpoint, KOBE_TOKEN: token })
  const host = createKubeClient({ kubeconfigPath: dir.hostKubeconfig })
  onStop(
    () => ended.abort(),
    () => Promise.allSettled(commands),
    () => host.close(),
  )
  return {
    folder,
    target: { endpoint, token, source: dir.clientFile },
    host,
    signal,
    say,
    kobe,
    /** Applies a merge patch to an object on the host, and prints the equivalent kubectl command. */
    async patch(type: ResourceType, ref: Required<ObjectRef>, body: object): Promise<void> {
      signal.throwIfAborted()
      const kubectl = `kubectl --kubeconfig ${relative(folder, dir.hostKubeconfig)} -n ${ref.namespace}`
      say(`$ ${kubectl} patch ${type.kind === 'PodDisruptionBudget' ? 'pdb' : type.kind.toLowerCase()} \\`, 'good')
      say(`    ${ref.name} --type=merge -p ${shellQuoted(JSON.stringify(body))}`, 'good')
      await host.patch(type, ref, { type: 'merge', body })
    },
    async until(what: string, holds: () => boolean | Promise<boolean>): Promise<void> {
      const deadline = systemClock.monotonic() + PATIENCE_MS
      while (!(await holds())) {
        if (systemClock.monotonic() > deadline)
          throw new UserError(`the demo waited ${PATIENCE_MS / 1000} s for ${what}`, {
            fix: 'run it again when this machine is less busy',
            exitCode: EXIT.timeout,
          })
        await systemClock.after(POLL_MS)
        signal.throwIfAborted()
      }
    },
  }
}

export const demoFailure = (what: string, why?: string): UserError =>
  new UserError(`the demo failed: ${what}`, {
    why,
    fix: 'this is a bug in Kobe; please report it with the output above',
  })
