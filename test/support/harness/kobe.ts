/** A private Kobe for one test: `kobe up` in a temporary folder, on free ports, with its CLI. */
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { eventually, NODE, ok, type Result, ROOT, type Running, run, start } from '../run.ts'
import { type RealPair, startRealPair } from './real-pair.ts'

export interface TestKobe {
  readonly dir: string
  readonly stateDir: string
  readonly hostKubeconfig: string
  readonly env: Record<string, string>
  /** Starts `kobe up` and waits for its startup screen. */
  up(args?: readonly string[]): Promise<Running>
  /** Runs one CLI command to the end. */
  cli(...args: string[]): Promise<Result>
  /** Like `cli`, but a non-zero exit code fails the test. */
  cliOk(...args: string[]): Promise<string>
  json<T>(...args: string[]): Promise<T>
  log(): string
  /** Stops everything and removes the folder. */
  dispose(): Promise<void>
}

/** E2e tests use the embedded host by default. With `npm run e2e -- --host real`, each Kobe gets a real kube-apiserver and etcd. */
export const ON_REAL_HOST = process.env['KOBE_TEST_HOST'] === 'real'

export interface TestKobeOptions {
  /** The kubeconfig of a host cluster that the test started. Defaults to the host that all e2e tests use. */
  readonly hostKubeconfig?: string
  /** The folder of the Kobe to run, such as an installed package. Default: this clone. */
  readonly root?: string
  /** The Node.js that runs it. Default: that of the tests. */
  readonly node?: string
  /** Whether a real host needs a controller manager, for work that the embedded one does by itself. */
  readonly realControllers?: boolean
}

/** The state folder of every tutorial in the manual. */
export const TUTORIAL_STATE = '.kobe-tutorial'

/** Longer than `kobe up` itself waits for its pools to become warm. */
const READY_MS = 120_000

export function createTestKobe({
  hostKubeconfig,
  root = ROOT,
  node = NODE,
  realControllers,
}: TestKobeOptions = {}): TestKobe {
  const bin = join(root, 'bin', 'kobe.js')
  let pair: RealPair | undefined
  const dir = mkdtempSync(join(tmpdir(), 'kobe-e2e-'))
  const stateDir = join(dir, '.kobe')
  const env = { HOME: dir, XDG_CONFIG_HOME: join(dir, '.config'), KOBE_ENDPOINT: '', KOBE_TOKEN: '', NO_COLOR: '1' }
  const cliOk = (...args: string[]) => ok(node, [bin, ...args], { cwd: dir, env })
  return {
    dir,
    stateDir,
    env,
    hostKubeconfig: join(stateDir, 'host.kubeconfig'),
    async up(args = []) {
      if (ON_REAL_HOST && hostKubeconfig === undefined)
        pair ??= await startRealPair(realControllers ? { controllers: '*' } : {})
      const given = hostKubeconfig ?? pair?.kubeconfigPath
      const host = given === undefined ? [] : ['--host-kubeconfig', given]
      const running = start(node, [bin, 'up', '--http-port', '0', '--https-port', '0', ...host, ...args], {
        cwd: dir,
        env,
      })
      try {
        await eventually('kobe up prints that it is ready', READY_MS, async () => {
          if (running.child.exitCode !== null) return 'ended'
          // The screen arrives line by line, and tests read addresses from it.
          return /Kobe is ready.*Ctrl-C stops everything/s.test(running.output())
        })
      } catch (cause) {
        throw new Error(`kobe up did not get ready; it printed:\n${running.output()}`, { cause })
      }
      if (running.child.exitCode !== null) throw new Error(`kobe up ended:\n${running.output()}`)
      return running
    },
    cli: (...args) => run(node, [bin, ...args], { cwd: dir, env }),
    cliOk,
    json: async (...args) => JSON.parse(await cliOk(...args, '-o', 'json')),
    log: () => readFileSync(join(stateDir, 'operator.log'), 'utf8'),
    async dispose() {
      await run(node, [bin, 'down', '--purge'], { cwd: dir, env })
      if (existsSync(join(dir, TUTORIAL_STATE)))
        await run(node, [bin, 'down', '--purge', '--state-dir', TUTORIAL_STATE], { cwd: dir, env })
      await pair?.stop()
      rmSync(dir, { recursive: true, force: true })
    },
  }
}
