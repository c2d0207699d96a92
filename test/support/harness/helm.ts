/** Helm, the chart, and an operator process started as the chart's Deployment would start it. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { eventually, KUBECTL, kubectl, NODE, ok, ROOT, type Running, start } from '../run.ts'
import type { RealPair } from './real-pair.ts'

export const CHART = join(ROOT, 'deploy', 'chart')
export const NAMESPACE = 'kobe-system'

const HELM = join(KUBECTL, '..', 'helm')

export const helm = (kubeconfig: string, ...args: string[]): Promise<string> =>
  ok(HELM, ['--kubeconfig', kubeconfig, '--namespace', NAMESPACE, ...args], { timeoutMs: 400_000 })

/** Installs or upgrades the release; each setting is a `--set`. */
export function deployChart(kubeconfig: string, ...settings: string[]): Promise<string> {
  const sets = ['image.repository=localhost/kobe', ...settings].map((setting) => `--set=${setting}`)
  return helm(kubeconfig, 'upgrade', '--install', '--create-namespace', 'kobe', CHART, ...sets)
}

export interface Replica extends Running {
  /** Resolves with the HTTPS port on loopback. @throws Error with the output if the process exits instead */
  serving(): Promise<number>
  stop(): Promise<void>
}

/** Runs the Deployment's arguments and variables under its ServiceAccount, on an API server without nodes. */
export async function startReplica(host: RealPair): Promise<Replica> {
  const ask = (...args: string[]) => kubectl(host.kubeconfigPath, ['-n', NAMESPACE, ...args])
  const { args, env }: { args: string[]; env: { name: string; value?: string }[] } = JSON.parse(
    await ask('get', 'deployment/kobe', '-o=jsonpath={.spec.template.spec.containers[0]}'),
  )
  const token = (await ask('create', 'token', 'kobe-operator')).trim()
  const kubeconfig = `${host.kubeconfigPath}-${crypto.randomUUID()}`
  writeFileSync(kubeconfig, (await ask('config', 'view', '--raw')).replace(host.token, token))
  const local = [`--kubeconfig=${kubeconfig}`, '--listen=127.0.0.1', '--https-port=0', '--http-port=0']
  const variables = Object.fromEntries(env.map(({ name, value = '' }) => [name, value]))
  const running = start(NODE, [join(ROOT, 'bin', 'kobe.js'), ...args, ...local], { env: variables })
  const port = () => /"https":"https:\/\/127.0.0.1:(\d+)"/.exec(running.output())?.[1]
  return {
    ...running,
    async serving() {
      await eventually('the replica serves', 120_000, async () => port() ?? running.child.exitCode !== null)
      if (port() === undefined) throw new Error(running.output())
      return Number(port())
    },
    async stop() {
      running.child.kill()
      await running.exited
    },
  }
}
