/** A rollout hangs in its drain while Kobe is saved, stopped, purged and restored. The tests share one Kobe, and run in order. */
import { spawn } from 'node:child_process'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { createTestKobe } from '../../support/harness/kobe.ts'
import { shell, shellOk } from '../../support/harness/shell.ts'
import { needs } from '../../support/needs.ts'
import { NODE, ROOT, until } from '../../support/run.ts'

const kobe = createTestKobe()
const UP = 'up --demo nodes --no-pool --http-port 0 --https-port 0'
const onHost = (script: string) => shellOk(kobe, script, { KUBECONFIG: kobe.hostKubeconfig })
const operation = async () =>
  (await kobe.json<{ operation: { phase: string; nodes: { step: string }[] } }>('node', 'status', 'demo')).operation
afterAll(() => kobe.dispose())

describe.runIf(needs('kubectl'))('an unfinished operation', { timeout: 240_000 }, () => {
  let node: string
  const named = (verb: string) =>
    expect.stringMatching(
      new RegExp(`${verb} 1 unfinished node operation.*of cluster demo, Running: ${node} \\(\\w+\\)`, 's'),
    )

  beforeAll(async () => {
    await shellOk(kobe, `kobe ${UP} --detach`)
    node = await onHost('kubectl get pod db-0 -o=jsonpath={.spec.nodeName}')
    await onHost(`kubectl patch pdb db --type=merge -p '{"spec":{"maxUnavailable":0}}'
      kubectl wait pdb/db --for=jsonpath={.status.disruptionsAllowed}=0
      kubectl -n kobe-system patch managedcluster demo --type=merge -p '{"spec":{"drain":{"timeout":"1h"}}}'
      kobe node rollout demo --restart --node ${node} --no-wait`)
    await until('the node drains', async () => (await operation()).nodes[0]?.step === 'Draining')
  }, 240_000)

  test('is named by a backup and by a stop, which a script can still make', async () => {
    expect(await kobe.cli('backup', 'state.tgz')).toMatchObject({ code: 0, stderr: named('during') })
    expect(await kobe.cli('down')).toMatchObject({ code: 0, stderr: named('interrupts') })
  })

  test('is resumed on a terminal after a question, and outlasts the first Ctrl-C', async () => {
    const command = `exec ${NODE} ${join(ROOT, 'bin', 'kobe.js')} ${UP}`
    const options = { cwd: kobe.dir, env: { ...process.env, ...kobe.env } }
    const terminal = spawn('script', ['--quiet', '--return', '--command', command, '/dev/null'], options)
    let shown = ''
    terminal.stdout.on('data', (chunk) => {
      shown += chunk
    })
    const see = (text: string) => until(`the terminal shows "${text}"`, () => shown.includes(text))
    await see('resume this work?')
    terminal.stdin.write('y\n')
    await see('Ctrl-C stops everything')
    terminal.stdin.write('\x03')
    await see('press Ctrl-C again')
    expect(shown).toEqual(named('resumes'))
    expect(shown).toEqual(named('interrupts'))
    const askedAt = Date.now()
    await until('a signal no longer counts as a duplicate', () => Date.now() > askedAt + 1_000)
    expect(await operation()).toMatchObject({ phase: 'Running' })
    terminal.stdin.write('\x03')
    await until('Kobe has stopped', () => terminal.exitCode === 0)
  })

  test('is named with its cluster by the purge of a stopped Kobe', async () => {
    const purge = await kobe.cli('down', '--purge')
    expect(purge).toMatchObject({ code: 0, stderr: named('abandons') })
    expect(purge.stderr).toMatch(/unregisters 1 cluster.*: demo/)
  })

  test('can be cancelled by the start of a restored state, which frees its node', async () => {
    const start = await shell(kobe, `tar -xzf state.tgz; kobe ${UP} --detach --cancel-operations`)
    expect(start).toMatchObject({ code: 0, stderr: named('cancels') })
    await until('it is cancelled', async () => (await operation()).phase === 'Cancelled')
    expect(await onHost(`kubectl get node ${node} -o=jsonpath={.spec.unschedulable}`)).not.toBe('true')
  })
})
