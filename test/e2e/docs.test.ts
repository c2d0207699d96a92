/** Every command printed in the README and the guides works as it stands there, in that order and in one shell. */
import { chmodSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, test } from 'vitest'
import { Label } from '../../src/api/v1alpha1/labels.ts'
import { createTestKobe, type TestKobe } from '../support/kobe.ts'
import { needs } from '../support/needs.ts'
import { eventually, KUBECTL, NODE, ok, ROOT, run } from '../support/run.ts'
import { say } from '../support/say.ts'

/** What a guide is read beside, where that is not what it begins with. */
const BESIDE: Readonly<Record<string, readonly string[]>> = {
  'docs/guides/runbook-rollout-stopped.md': ['--demo', 'nodes'],
}
const UP = /^(npx )?kobe up/
const GUIDES = [
  'getting-started',
  'pools',
  'workloads',
  'ci-and-programs',
  'access',
  'verified-destroy',
  'rotate-nodes',
  'automatic-mode',
  'pods-and-data',
  'upgrade-a-cluster',
  'change-node-settings',
  'runbook-rollout-stopped',
]
const DOCUMENTS = ['README.md', ...GUIDES.map((name) => `docs/guides/${name}.md`), 'docs/reference/simulated-nodes.md']
const LONGEST_MS = 170_000

/** Lines of the fenced blocks without a language: those are commands; output and manifests have one. */
function commandsOf(document: string): string[] {
  const commands: string[] = []
  let fence: string | undefined
  for (const line of readFileSync(join(ROOT, document), 'utf8').split('\n')) {
    if (line.startsWith('```')) fence = fence === undefined ? line.slice(3) : undefined
    else if (fence === '') commands.push(line.replace(/\s+#.*$/, '').trim())
  }
  return commands.filter((line) => line !== '')
}

describe.runIf(needs('kubectl')).each(DOCUMENTS)('%s', (document) => {
  let kobe: TestKobe
  let bin: string

  beforeAll(async () => {
    kobe = createTestKobe()
    bin = join(kobe.dir, 'bin')
    mkdirSync(bin)
    const program = (name: string, line: string) => {
      writeFileSync(join(bin, name), `#!/bin/sh\n${line}\n`)
      chmodSync(join(bin, name), 0o755)
    }
    program('kubectl', `exec ${KUBECTL} "$@"`)
    program('kobe', `exec ${NODE} ${join(ROOT, 'bin', 'kobe.js')} "$@"`)
    program('npx', 'exec "$@"')
    program('../test.sh', 'kubectl get namespaces')
    symlinkSync(join(ROOT, 'examples'), join(kobe.dir, 'examples'))
    writeFileSync(join(kobe.dir, 'exports'), '')
    const own = commandsOf(document).find((command) => UP.test(command))
    const args = own?.replace(UP, '').split(' ').filter(Boolean) ?? BESIDE[document] ?? []
    await kobe.up(args)
    if (args.includes('nodes')) await readyForNodes()
  })
  afterAll(() => kobe.dispose())

  async function shell(line: string): Promise<string> {
    const env = {
      ...kobe.env,
      PATH: `${bin}:${process.env['PATH']}`,
      KUBECONFIG: join(kobe.dir, 'no-kubeconfig'),
      JOB_ID: '4711',
    }
    // A watch goes on for ever; that it starts and prints is what can be shown.
    const endless = / -w$/.test(line)
    const script = `. ./exports; ${endless ? 'timeout 3 ' : ''}${line} && export -p > exports`
    const result = await run('bash', ['-c', script], {
      cwd: kobe.dir,
      env,
      timeoutMs: LONGEST_MS,
    })
    say(`$ ${line}`, result.stdout.split('\n').slice(0, 4).join('\n'))
    const expected = endless ? 124 : 0
    if (result.code !== expected) throw new Error(`${line}: exit code ${result.code}\n${result.stdout}${result.stderr}`)
    return result.stdout
  }

  // The hook above runs `kobe up`. `npm run check` verifies that the scripts of npm commands exist.
  const commands = commandsOf(document).filter((command) => !UP.test(command) && !command.startsWith('npm '))

  test.each(commands)('%s', async (command) => {
    await shell(command)
    if (command.includes('patch clusterpool')) await settled()
  })

  /** Machines that are as quick as the test is impatient, and an operation to look at. */
  async function readyForNodes(): Promise<void> {
    const quick = ['stop-time=100ms', 'start-time=100ms'].map((time) => `sim.kobe.kunobi.ninja/${time}`)
    const on = ['--kubeconfig', kobe.hostKubeconfig, '-n', 'kobe-system']
    await ok(KUBECTL, [...on, 'annotate', 'configmap', 'machines', ...quick])
    await eventually('the cluster is Running', 60_000, async () =>
      (await kobe.cliOk('cluster', 'list')).includes('Running'),
    )
    if (document.includes('runbook')) await kobe.cliOk('node', 'rollout', 'demo')
  }

  /** The next command is typed when the pool is at rest again. */
  async function settled(): Promise<void> {
    // The counts alone look the same before an upgrade begins, and between two of its steps.
    const get = ['--kubeconfig', kobe.hostKubeconfig, '-n', 'kobe-system', 'get']
    const version = await ok(KUBECTL, [...get, 'clusterpool', 'ci-small', '-o=jsonpath={.spec.cluster.version}'])
    const ofReady = '-o=jsonpath={.items[?(@.status.phase=="Ready")].status.createdWith.cluster.version}'
    await eventually('the Ready members have the version of the pool', 60_000, async () => {
      const versions = await ok(KUBECTL, [...get, 'clusterinstance', `-l=${Label.pool}=ci-small`, ofReady])
      return versions.split(' ').every((one) => one === version)
    })
    await eventually('the pool is warm', 60_000, async () =>
      /ci-small +Healthy +2 +\d+ +0 +0/.test(await kobe.cliOk('pools')),
    )
  }
})
