/** Every command printed in the README and the guides works as it stands there, in that order and in one shell. */
import { chmodSync, mkdirSync, symlinkSync, writeFileSync } from 'node:fs'
import { isAbsolute, join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { opensshProgram } from '../../../scripts/assets/openssh.ts'
import { createTestKobe, type TestKobe } from '../../support/harness/kobe.ts'
import { blocksOf, commandsIn, RUN_IN_ORDER } from '../../support/harness/manual.ts'
import { poolSettled } from '../../support/harness/pool-settled.ts'
import { needs } from '../../support/needs.ts'
import { eventually, KUBECTL, NODE, ok, ROOT, run } from '../../support/run.ts'
import { say } from '../../support/say.ts'

/** What a guide is read beside, where that is not what it begins with. */
const BESIDE: Readonly<Record<string, readonly string[]>> = {
  'docs/guides/runbook-rollout-stopped.md': ['--demo', 'nodes'],
}
/** A `kobe up` that stays in the foreground, so the hook has to start it. */
const UP = /^(npx )?kobe up(?! --detach)/
/** The commands of these documents start and stop Kobe themselves. */
const SELF_CONTAINED = ['README.md', 'docs/guides/getting-started.md']
const LONGEST_MS = 170_000

const commandsOf = (document: string): string[] =>
  blocksOf(document)
    .filter(({ language }) => language === '')
    .flatMap(commandsIn)

const printedInReadme = blocksOf('README.md')
  .find(({ language }) => language === 'text')!
  .lines.join('\n')
const withoutAges = (table: string) =>
  table
    .replace(/\b(\d+[sm])+\b/g, '')
    .trim()
    .split(/\s+/)

describe.runIf(needs('kubectl', 'openssh')).each(RUN_IN_ORDER)('%s', (document) => {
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
    const freePorts = '[ "$1" = up ] && set -- "$@" --http-port 0 --https-port 0'
    program('kobe', `${freePorts}\nexec ${NODE} ${join(ROOT, 'bin', 'kobe.js')} "$@"`)
    const keygen = opensshProgram('ssh-keygen')!
    if (isAbsolute(keygen)) symlinkSync(keygen, join(bin, 'ssh-keygen'))
    program('npx', 'exec "$@"')
    program('../test.sh', 'kubectl get namespaces')
    symlinkSync(join(ROOT, 'examples'), join(kobe.dir, 'examples'))
    writeFileSync(join(kobe.dir, 'exports'), '')
    if (SELF_CONTAINED.includes(document)) return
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
    const output = await shell(command)
    if (document === 'README.md' && command.includes('with-lease'))
      expect(withoutAges(output)).toEqual(withoutAges(printedInReadme))
    // The next command is typed when the pool is at rest again.
    if (command.includes('patch clusterpool')) await poolSettled(kobe, 'ci-small', { ready: 2 })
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
})
