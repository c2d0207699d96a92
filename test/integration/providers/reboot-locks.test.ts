/** The scripts that look for locks. A folder stands in for the node's root, and its `nsenter` runs nothing. */
import { once } from 'node:events'
import { existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, expect, onTestFinished, test } from 'vitest'
import { DEFAULT_REBOOT_SETTINGS } from '../../../src/api/v1alpha1/provider-settings.ts'
import { HELD, lockCheckCommand } from '../../../src/core/node-jobs/lock-check.ts'
import { NOT_RESTARTED, renderRebootJob } from '../../../src/providers/reboot/reboot-job.ts'
import { run, start } from '../../support/run.ts'

const LOCK = '/var/lib/dpkg/lock-frontend'
const IDLE = '"shutdown" "Unattended Upgrades Shutdown" "Stop ongoing upgrades" "delay" 0 5 "sleep" "a" "b" "block" 0 6'

function createNode() {
  const root = mkdtempSync(join(tmpdir(), 'kobe-locks-'))
  onTestFinished(() => rmSync(root, { recursive: true }))
  for (const folder of ['var/lib/dpkg', 'run/systemd/system', 'proc/sys/kernel/random'])
    mkdirSync(join(root, folder), { recursive: true })
  const put = (path: string, text: string) => writeFileSync(join(root, path), text)
  put(LOCK, '')
  put('proc/sys/kernel/random/boot_id', 'boot-1')
  put('inhibitors', `a(ssssuu) 2 ${IDLE}\n`)
  // IMPORTANT: a function, because busybox's shell would prefer its own nsenter to one on the PATH.
  const nsenter = `nsenter() { if [ "$5" = busctl ]; then cat ${root}/inhibitors; else touch ${root}/commanded; fi; }`
  function sh([, , script, ...args]: string[], env: Record<string, string> = {}) {
    const own = script!.replaceAll('$$', '$').replaceAll('/proc/1/root', root)
    return run('/bin/sh', ['-c', `${nsenter}\n${own}`, ...args], { env })
  }
  return {
    root,
    put,
    check: (known = '') => sh(lockCheckCommand(known)),
    async lock() {
      const holder = start('flock', ['-F', join(root, LOCK), 'sh', '-c', 'echo; exec sleep 600'])
      onTestFinished(async () => {
        holder.child.kill()
        await holder.exited
      })
      await once(holder.child.stdout!, 'data')
      return holder.child
    },
    async restart(ignoreLocks: boolean) {
      const node = { metadata: { name: 'w1', uid: 'w1' }, status: { nodeInfo: { bootID: 'boot-1' } } }
      const settings = { ...DEFAULT_REBOOT_SETTINGS, timeout: '3s' }
      const { command, env } = renderRebootJob(settings, node, Date.now(), { ignoreLocks }).spec.template.spec
        .containers[0]!
      // The message of a failure goes to /dev/termination-log as well.
      const own = command.map((word) => word.replace('/dev/termination-log', '/dev/null'))
      const result = await sh([...own, 'true'], Object.fromEntries(env.map(({ name, value }) => [name, value])))
      return { ...result, commanded: existsSync(join(root, 'commanded')) }
    },
  }
}

describe.runIf(process.platform === 'linux')('the check for locks', { timeout: 60_000 }, () => {
  test('a lock file, a delay and an inhibitor of sleep hold nothing', async () => {
    expect(await createNode().check()).toMatchObject({ code: 0, stdout: '', stderr: '' })
  })

  test('it names the holder of a package lock, and the next check ends when that is released', async () => {
    const node = createNode()
    const holder = await node.lock()
    const { code, stdout } = await node.check()
    expect([code, stdout]).toEqual([HELD, expect.stringContaining(`(pid ${holder.pid}) holds ${LOCK}\n`)])
    const waiting = node.check(stdout.trim())
    holder.kill()
    expect((await waiting).code).toBe(0)
  })

  test('it names an inhibitor that blocks shutdown, without what a shell or Kubernetes would expand', async () => {
    const node = createNode()
    node.put('inhibitors', `a(ssssuu) 3 ${IDLE} "sleep:shutdown" "APT" "a \\"big\\" $job" "block" 0 77\n`)
    expect(await node.check()).toMatchObject({ code: HELD, stdout: 'APT (pid 77) blocks shutdown: a big job\n' })
  })

  test('it fails where logind does not answer, unless there is no systemd', async () => {
    const node = createNode()
    rmSync(join(node.root, 'inhibitors'))
    expect(await node.check()).toMatchObject({ code: 1, stderr: expect.stringContaining('cannot list the inhibitors') })
    rmSync(join(node.root, 'run'), { recursive: true })
    expect((await node.check()).code).toBe(0)
  })

  test('the restart command does not run under a lock that was taken late, unless locks are ignored', async () => {
    const node = createNode()
    await node.lock()
    const refused = { code: NOT_RESTARTED, stdout: expect.stringContaining(LOCK), commanded: false }
    expect(await node.restart(false)).toMatchObject(refused)
    expect(await node.restart(true)).toMatchObject({ code: 0, commanded: true })
  })
})
