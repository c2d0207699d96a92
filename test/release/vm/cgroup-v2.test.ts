/** Members with containers under Docker with systemd, AppArmor and cgroup v2. Emulation makes this slow, so it needs an idle machine. */

import { cpSync, mkdtempDisposableSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { baseImages } from '../../../scripts/assets/containers.ts'
import { machineDockerDir } from '../../../scripts/assets/virtual-machine.ts'
import { installKobe } from '../../../scripts/engine/engines.ts'
import { nodeImageArchive } from '../../../scripts/node-image/build-node-image.ts'
import { blocksOf } from '../../support/harness/manual.ts'
import { startVirtualMachine, type VirtualMachine, VM_STEP_MS } from '../../support/harness/virtual-machine.ts'
import { needs } from '../../support/needs.ts'
import { ok } from '../../support/run.ts'

const JOB_MS = 2 * VM_STEP_MS

describe.runIf(needs('docker', 'own-network', 'virtual-machine', 'vm-docker'))(
  'on cgroup v2',
  { timeout: JOB_MS },
  () => {
    const cleanup = new AsyncDisposableStack()
    let machine: VirtualMachine
    const sh = (script: string) =>
      machine.shell(`cd /work; export PATH=/work/bin:$PATH KOBE_KUBERNETES_MIRROR=/no-mirror\n${script}`, JOB_MS)
    const job = (flags: string, script: string) =>
      sh(`kobe with-lease --local --kubernetes default ${flags} --load shop:dev -- sh -ec '${script}'`)

    beforeAll(async () => {
      const { path } = cleanup.use(mkdtempDisposableSync(join(tmpdir(), 'kobe-vm-')))
      const work = join(path, 'work')
      installKobe(work)
      cpSync(machineDockerDir(), join(work, 'docker'), { recursive: true })
      cpSync(nodeImageArchive(), join(work, 'node.tar'))
      cpSync(baseImages()[0]!, join(work, 'busybox.tar'))
      for (const { file, lines } of blocksOf('docs/guides/run-your-image.md'))
        if (file) writeFileSync(join(work, file), lines.join('\n'))
      await ok('mke2fs', ['-q', '-t', 'ext4', '-d', work, join(path, 'disk'), '3G'])
      machine = await startVirtualMachine(cleanup, {
        hardware: ['-smp', '2', '-m', '6G', '-drive', `file=${path}/disk,format=raw,if=virtio`],
        hasSlowClock: true,
      })
      await machine.shell('mount --mkdir /dev/vdb /work; echo nameserver 10.0.2.15 > /etc/resolv.conf')
      await sh(`cp docker/usr/bin/docker docker/usr/sbin/docker{d,-proxy} /usr/bin
      systemd-run --service-type notify --property Delegate=yes dockerd --containerd /run/containerd/containerd.sock
      docker load --input busybox.tar; docker build --tag shop:dev - < Dockerfile; docker load --input node.tar`)
      expect(await sh("docker info --format '{{.CgroupVersion}} {{.CgroupDriver}}'")).toBe('2 systemd')
    }, 2 * VM_STEP_MS)
    afterAll(() => cleanup.disposeAsync())

    test("the guide's job passes", async () => {
      expect(await job('', 'sh e2e.sh')).toContain('Welcome to the shop')
    })

    test('a worker runs pods, restarts, and leaves no cgroup', async () => {
      const output = await job('--nodes 2', 'sh e2e.sh; kubectl get pods -o wide; kobe node power restart worker-1')
      expect(output).toMatch(/Welcome to the shop.*Running .* worker-1.*worker-1 is Ready/s)
      expect(await sh('docker ps --all --quiet; find /sys/fs/cgroup -name machines')).toBe('')
    })
  },
)
