/** Provider `reboot` with its default command, on a machine with systemd. Its control plane has no other kubelet. */
import { readFileSync, symlinkSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { createTestKobe, type TestKobe } from '../../support/harness/kobe.ts'
import { blocksOf } from '../../support/harness/manual.ts'
import { type RealPair, startRealPair } from '../../support/harness/real-pair.ts'
import { shellOk } from '../../support/harness/shell.ts'
import {
  OUTER_LOOPBACK,
  startVirtualMachine,
  type VirtualMachine,
  VM_STEP_MS,
} from '../../support/harness/virtual-machine.ts'
import { needs } from '../../support/needs.ts'
import { kubectl, NODE, ROOT, start, until } from '../../support/run.ts'
import { say } from '../../support/say.ts'

const TEST_MS = 3 * VM_STEP_MS

/** Its installation asks for a restart, as a kernel's does, and goes on until the test ends it. */
const INSTALL_SLOWLY = `mkdir -p /root/slow/DEBIAN; cd /root
printf 'Package: slow\\nVersion: 1\\nArchitecture: all\\nMaintainer: nobody\\nDescription: slow\\n' >slow/DEBIAN/control
mkfifo /run/finish
printf '#!/bin/sh\\ntouch /var/run/reboot-required\\ncat /run/finish\\n' >slow/DEBIAN/postinst
chmod 755 slow/DEBIAN/postinst
dpkg-deb --build slow
systemd-run --setenv=DEBIAN_FRONTEND=noninteractive apt-get install --yes /root/slow.deb
until [ -e /var/run/reboot-required ]; do sleep 1; done`

describe.runIf(needs('kubectl', 'own-network', 'virtual-machine'))('a virtual machine', { timeout: TEST_MS }, () => {
  const cleanup = new AsyncDisposableStack()
  let machine: VirtualMachine
  let pair: RealPair
  let kobe: TestKobe
  const node = (path: string) => kubectl(pair.kubeconfigPath, ['get', 'node', 'worker', `-o=jsonpath={${path}}`])

  beforeAll(async () => {
    const options = { controllers: '*', flags: ['--allow-privileged', `--advertise-address=${OUTER_LOOPBACK}`] }
    pair = cleanup.adopt(await startRealPair(options), (it) => it.stop())
    machine = await startVirtualMachine(cleanup)
    const kubeconfig = readFileSync(pair.kubeconfigPath, 'utf8').replace('//127.0.0.1', `//${OUTER_LOOPBACK}`)
    await machine.shell(`systemctl start containerd
      for image in /opt/images/*; do ctr -n k8s.io images import $image; done
      ctr -n k8s.io images tag docker.io/library/busybox:1.35 docker.io/library/busybox:1.37
      echo ${btoa(kubeconfig)} | base64 -d >/var/lib/kubelet/kubeconfig
      systemctl start kubelet`)
    await until(
      'it is Ready',
      async () => (await node('.status.conditions[?(@.type=="Ready")].status')) === 'True',
      VM_STEP_MS,
    )
    kobe = cleanup.adopt(createTestKobe(), (it) => it.dispose())
    await kobe.up(['--no-pool'])
    symlinkSync(pair.kubeconfigPath, join(kobe.dir, 'admin.yaml'))
    await shellOk(kobe, blocksOf('docs/guides/restart-nodes.md')[0]!.lines.join('\n'))
  }, TEST_MS)
  afterAll(() => cleanup.disposeAsync(), TEST_MS)

  test('is restarted by the default command, but only after an installation has finished', async () => {
    expect(await machine.shell('stat -f -c %T /sys/fs/cgroup')).toBe('cgroup2fs')
    const before = await machine.bootId()
    await machine.shell(INSTALL_SLOWLY)
    const args = ['node', 'rollout', 'prod', '--restart', '--allow-last-worker']
    const rollout = start(NODE, [join(ROOT, 'bin', 'kobe.js'), ...args], { cwd: kobe.dir, env: kobe.env })
    const holder = /(apt-get|dpkg) \(pid \d+\) holds/
    await until('it waits', () => holder.test(rollout.output()) || rollout.child.exitCode !== null, VM_STEP_MS)
    expect(rollout.output()).toMatch(holder)
    expect([await machine.bootId(), await node('.spec.unschedulable')]).toEqual([before, ''])

    await machine.shell('echo done >/run/finish')
    const code = await rollout.exited
    say(rollout.output())
    expect(code, rollout.output()).toBe(0)
    const after = await machine.bootId()
    expect(after).not.toBe(before)
    expect([await node('.status.nodeInfo.bootID'), await node('.spec.unschedulable')]).toEqual([after, ''])
    expect(await machine.shell('dpkg --audit; dpkg -s slow | grep Status')).toBe('Status: install ok installed')
  })
})
