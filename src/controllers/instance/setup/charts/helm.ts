/** Runs the real Helm in a private folder, so that it sees no kubeconfig, login or plugin of the operator's own. */
import { type ExecFileException, execFile } from 'node:child_process'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

export interface ChartSettings {
  /** The variables that Helm gets: the PATH, proxies and the system's CAs. */
  readonly env: Readonly<Record<string, string | undefined>>
  /** Repositories that may be asked although they are not public. */
  readonly hosts: readonly string[]
  /** Whoever writes pools owns this machine, so local paths and all hosts are allowed. */
  readonly isLocal: boolean
}

export type Run = (...args: string[]) => Promise<void>
/** Writes the files into a new folder, in which `run` starts Helm, and removes it afterwards. */
export type WithHelm = <T>(
  files: Readonly<Record<string, string | Buffer>>,
  signal: AbortSignal,
  use: (run: Run, folder: string) => Promise<T>,
) => Promise<T>

const LONGEST_MESSAGE = 500

export function createHelm({ env }: ChartSettings): WithHelm {
  return async (files, signal, use) => {
    signal.throwIfAborted()
    // The operator's pod has a read-only root and no volume, but every pod has shared memory.
    const folder = await mkdtemp(join(tmpdir(), 'kobe-helm-')).catch(() => mkdtemp('/dev/shm/kobe-helm-'))
    try {
      for (const [name, content] of Object.entries(files)) await writeFile(join(folder, name), content, { mode: 0o600 })
      return await use((...args) => runHelm(args, folder, env, signal), folder)
    } finally {
      await rm(folder, { recursive: true, force: true, maxRetries: 3 })
    }
  }
}

function runHelm(args: string[], cwd: string, inherited: ChartSettings['env'], signal: AbortSignal): Promise<void> {
  const env = {
    ...inherited,
    HOME: cwd,
    TMPDIR: cwd,
    KUBECONFIG: join(cwd, 'kubeconfig'),
    HELM_REPOSITORY_CONFIG: join(cwd, 'repositories.yaml'),
    HELM_REGISTRY_CONFIG: join(cwd, 'registry.json'),
  }
  return new Promise((resolve, reject) => {
    execFile('helm', args, { cwd, env, signal }, (error, stdout, stderr) => {
      if (error === null) resolve()
      else reject(failureOf(error, signal.aborted ? 'it did not end in time' : causeIn(args[0], stdout, stderr)))
    })
  })
}

/** `repo update` prints its cause on stdout, where other commands print a chart's notes, which may hold passwords. */
function causeIn(command: string | undefined, stdout: string, stderr: string): string {
  const text = (command === 'repo' && /^\t.*/m.exec(stdout)?.[0]) || stderr
  const fromError = text.slice(Math.max(0, text.search(/^Error: /m)))
  return fromError.replace(/^Error: |\s+/g, ' ').trim()
}

function failureOf({ code, signal }: ExecFileException, cause: string): Error {
  if (code === 'ENOENT') return new Error("there is no `helm` on the operator's PATH; install Helm")
  return new Error(`helm: ${cause.slice(0, LONGEST_MESSAGE) || `it ended with ${signal ?? code}`}`)
}
