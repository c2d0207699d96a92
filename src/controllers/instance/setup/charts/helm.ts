/** Runs the `helm` program in a temporary folder, so that it sees none of the operator's own kubeconfigs, logins or plugins. */
import { type ExecFileException, execFile } from 'node:child_process'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { parse } from 'yaml'
import { hostOf } from '../../../../net/proxy.ts'

export interface ChartSettings {
  /** The environment variables that Helm inherits: the PATH, proxies and the system's CAs. */
  readonly env: Readonly<Record<string, string | undefined>>
  /** The path in `NODE_EXTRA_CA_CERTS`. Kobe passes that file to Helm explicitly, because Helm does not read the variable. */
  readonly extraCas: string | undefined
  /** The hosts from which charts may be downloaded even though they are not public. */
  readonly hosts: readonly string[]
  /** Whether the author of the pools owns this machine, as under `kobe up`. Local chart paths and all hosts are then allowed. */
  readonly isLocal: boolean
}

export type Run = (...args: string[]) => Promise<void>
/** Writes the files into a new temporary folder, calls `use` with a function that runs Helm there, and then removes the folder. */
export type WithHelm = <T>(
  files: Readonly<Record<string, string | Buffer>>,
  signal: AbortSignal,
  use: (run: Run, folder: string) => Promise<T>,
) => Promise<T>

const MAX_MESSAGE_LENGTH = 500

export function createHelm({ env }: ChartSettings): WithHelm {
  return async (files, signal, use) => {
    signal.throwIfAborted()
    // The fallback is `/dev/shm`, because the operator's pod has a read-only root file system and no volume, but every
    // pod can write there.
    const folder = await mkdtemp(join(tmpdir(), 'kobe-helm-')).catch(() => mkdtemp('/dev/shm/kobe-helm-'))
    try {
      for (const [name, content] of Object.entries(files)) await writeFile(join(folder, name), content, { mode: 0o600 })
      const variables = { ...env, ...withoutProxyTo(files['kubeconfig'], env) }
      return await use((...args) => runHelm(args, folder, variables, signal), folder)
    } finally {
      await rm(folder, { recursive: true, force: true, maxRetries: 3 })
    }
  }
}

/**
 * Returns `NO_PROXY` with the member's API server added, because members are never reached through a proxy. The proxy
 * stays set for other hosts, which a chart's schema may refer to.
 */
function withoutProxyTo(kubeconfig: string | Buffer | undefined, env: ChartSettings['env']): ChartSettings['env'] {
  const clusters: { cluster: { server: string } }[] = parse(String(kubeconfig ?? ''))?.clusters ?? []
  const hosts = clusters.map(({ cluster }) => hostOf(new URL(cluster.server)))
  return { NO_PROXY: [env['NO_PROXY'] || env['no_proxy'] || [], hosts].flat().join() }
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
      const ofUpdate = failedUpdate(args, stdout)
      if (error === null && ofUpdate === undefined) resolve()
      else reject(failureOf(error, signal.aborted ? 'it did not end in time' : causeIn(ofUpdate ?? stderr)))
    })
  })
}

/**
 * Returns the error that `helm repo update` printed on stdout, which Helm 3 does while exiting with 0. The stdout of
 * other commands is ignored, because a chart's notes may contain passwords.
 */
const failedUpdate = ([command]: string[], stdout: string): string | undefined =>
  command === 'repo' ? /^\t.*/m.exec(stdout)?.[0] : undefined

function causeIn(text: string): string {
  const fromError = text.slice(Math.max(0, text.search(/^Error: /m)))
  return fromError.replace(/^Error: |\s+/g, ' ').trim()
}

function failureOf(error: ExecFileException | null, cause: string): Error {
  const { code, signal } = error ?? {}
  if (code === 'ENOENT') return new Error("there is no `helm` on the operator's PATH; install Helm")
  return new Error(`helm: ${cause.slice(0, MAX_MESSAGE_LENGTH) || `it ended with ${signal ?? code}`}`)
}
