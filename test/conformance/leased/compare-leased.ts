/** The scenario `leased`: the real kubectl on a lease of `kobe up`, against what it printed on a real cluster with one node. */
import { copyFileSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { createTestKobe, type TestKobe } from '../../support/harness/kobe.ts'
import { startRealCluster } from '../../support/harness/real-cluster.ts'
import { KUBECTL, run, start } from '../../support/run.ts'
import type { Verdict } from '../compare.ts'
import { type Kubectl, STEPS } from './steps.ts'

export const LEASED = 'leased'
const RECORDING = join(import.meta.dirname, 'recorded.json')

export async function recordLeased(): Promise<void> {
  const cluster = await startRealCluster()
  const home = createTestKobe()
  try {
    const { gitVersion } = JSON.parse(await cluster.kubectl(['get', '--raw', '/version']))
    const answers = await play(cluster.kubeconfigPath, home)
    writeFileSync(RECORDING, `${JSON.stringify({ gitVersion, answers }, undefined, 2)}\n`)
  } finally {
    await cluster.dispose()
    await home.dispose()
  }
}

export async function compareLeased(): Promise<Verdict[]> {
  const { answers: recorded } = JSON.parse(readFileSync(RECORDING, 'utf8'))
  const kobe = createTestKobe()
  try {
    await kobe.up()
    const { kubeconfigPath } = await kobe.json<{ kubeconfigPath: string }>('lease', 'ci-small')
    return Object.entries(await play(kubeconfigPath, kobe)).map(([request, answer]) => ({
      scenario: LEASED,
      request,
      differences: answer === recorded[request] ? [] : [`real: ${recorded[request]}`, `ours: ${answer}`],
    }))
  } finally {
    await kobe.dispose()
  }
}

async function play(kubeconfig: string, { dir, env }: TestKobe): Promise<Record<string, string>> {
  const options = { env: { ...env, KUBECONFIG: join(dir, 'played.kubeconfig') } }
  copyFileSync(kubeconfig, options.env.KUBECONFIG)
  const kubectl: Kubectl = {
    start: (...args) => start(KUBECTL, args, options),
    async run(...args) {
      const { code, stdout, stderr } = await run(KUBECTL, args, options)
      return code === 0 ? stdout.trim() : `exit ${code}: ${stderr.trim().split('\n').at(-1)}`
    },
  }
  // Use a user without the administrator's client certificate, which would take precedence over `--token`.
  await kubectl.run('config', 'set-credentials', 'nobody')
  const answers: Record<string, string> = {}
  for (const [name, step] of Object.entries(STEPS)) answers[name] = await step(kubectl)
  return answers
}
