/** docs/guides/run-without-helm.md, block by block, on a real API server. */
import { readFileSync, symlinkSync } from 'node:fs'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { createTestKobe } from '../../support/harness/kobe.ts'
import { blockUnder, expectPrinted } from '../../support/harness/manual.ts'
import { freePorts, startRealPair } from '../../support/harness/real-pair.ts'
import { shellOk, TOOL_PATH } from '../../support/harness/shell.ts'
import { needs } from '../../support/needs.ts'
import { eventually, ROOT, start } from '../../support/run.ts'
import { commandsUnder } from '../install/support.ts'

const GUIDE = 'run-without-helm.md'

test.runIf(needs('kubectl', 'kubernetes'))('the guide ends with a lease and copies no admin credential', async () => {
  const [port] = await freePorts()
  const commands = (heading: string) => commandsUnder(GUIDE, heading).replaceAll(':7443', `:${port}`)
  const host = await startRealPair()
  onTestFinished(() => host.stop())
  const user = createTestKobe()
  onTestFinished(() => user.dispose())
  for (const name of ['deploy', 'examples']) symlinkSync(join(ROOT, name), join(user.dir, name))
  const env = { ...user.env, PATH: TOOL_PATH, KUBECONFIG: host.kubeconfigPath }
  const follow = async (heading: string) =>
    expectPrinted(blockUnder(GUIDE, heading), await shellOk(user, commands(heading), env))

  await follow('1.')
  await follow('2.')
  expect(readFileSync(join(user.dir, 'kobe-operator/kubeconfig'), 'utf8')).not.toMatch(/token:|client-key/)

  const running = start('bash', ['-c', `exec ${commands('3.').trim()} --https-port ${port} --http-port 0`], {
    cwd: user.dir,
    env,
  })
  onTestFinished(async () => {
    running.child.kill()
    await running.exited
    await user.cliOk('down', '--state-dir', 'kobe-operator/state')
  })
  await eventually(
    'the operator serves',
    90_000,
    async () => running.child.exitCode !== null || running.output().includes('"serving"'),
  )
  expect(running.output()).toContain('tls/ca.crt')
  await follow('4.')
})
