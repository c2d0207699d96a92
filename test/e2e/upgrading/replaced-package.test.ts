/** The members of `kobe operator` keep running while a new release is installed over the one that started them. */
import { cpSync, readdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { EMBEDDED_VERSION } from '../../../src/backends/embedded/git-version.ts'
import { ensureFirstPool, ensureLocalAdmin, ensureNamespace } from '../../../src/cli/local-kobe/seed.ts'
import { installPackage } from '../../support/harness/built-package.ts'
import { EMBEDDED_HOST } from '../../support/harness/host-under-test.ts'
import { createTestKobe } from '../../support/harness/kobe.ts'
import { freePorts } from '../../support/harness/real-pair.ts'
import { needs } from '../../support/needs.ts'
import { eventually, kubectl, NODE, ok } from '../../support/run.ts'
import { startOperatorOf } from './operator.ts'

const namespace = 'kobe-system'

test.runIf(needs('kubectl'))('a leased member loads code after its package is gone', async () => {
  await using cleanup = new AsyncDisposableStack()
  const host = cleanup.adopt(await EMBEDDED_HOST.start(), (it) => it.stop())
  const user = cleanup.adopt(createTestKobe(), (it) => it.dispose())
  const options = { cwd: user.dir, env: user.env }
  const [earlier, later] = [join(user.dir, 'node_modules', 'kobe'), join(user.dir, 'later')]
  await installPackage(user.dir)
  cpSync(earlier, later, { recursive: true })
  writeFileSync(join(user.dir, 'host.yaml'), host.kubeconfig)
  const client = host.client()
  await ensureNamespace(client, namespace)
  const [http, https] = await freePorts()

  /** Returns the function that stops it. */
  async function startOperator(root: string, state = '.kobe') {
    const flags = ['--kubeconfig=host.yaml', `--state-dir=${state}`, `--http-port=${http}`, `--https-port=${https}`]
    const { output, stop } = startOperatorOf(root, flags, options)
    cleanup.defer(stop)
    await eventually('the operator serves', 90_000, async () => output().includes('"serving"'))
    return stop
  }

  const stopEarlier = await startOperator(earlier)
  const env = {
    ...user.env,
    KOBE_ENDPOINT: `http://127.0.0.1:${http}`,
    KOBE_TOKEN: await ensureLocalAdmin(client, namespace),
  }
  const kobe = (line: string) => ok(NODE, [join(later, 'bin', 'kobe.js'), ...line.split(' ')], { ...options, env })
  await ensureFirstPool(client, { namespace, storage: 'sqlite', version: EMBEDDED_VERSION })
  await eventually('the pool is served', 60_000, async () => (await kobe('status')).includes('ci-small'))
  await kobe('lease ci-small --kubeconfig lease.yaml')
  await stopEarlier()

  rmSync(earlier, { recursive: true })
  symlinkSync(user.stateDir, join(user.dir, 'link'))
  const stopLater = await startOperator(later, 'link')
  const copies = () => readdirSync(join(user.stateDir, 'compile-cache', 'packages'))
  // The first member of the new release is the occasion on which unused copies are removed.
  await kobe('lease ci-small')
  await expect.poll(copies, { timeout: 60_000 }).toHaveLength(2)
  const guest = (line: string) => kubectl(join(user.dir, 'lease.yaml'), line.split(' '), options)
  await guest('create deployment web --image=web')
  expect(await guest('rollout status deployment/web --timeout=50s')).toContain('rolled out')
  expect(await guest('explain pod')).toContain('FIELDS')

  await stopLater()
  await user.cliOk('down')
  await startOperator(later)
  await eventually('the member is resumed', 60_000, () => guest('get deployment/web'))
  expect(copies()).toHaveLength(1)

  rmSync(join(user.stateDir, 'compile-cache', 'packages'), { recursive: true })
  // The pool has two members, so the third lease needs a new one.
  for (let count = 0; count < 3; count += 1) await kobe('lease ci-small --wait-timeout 1m')
  expect(await guest('explain pod')).toContain('FIELDS')
})
