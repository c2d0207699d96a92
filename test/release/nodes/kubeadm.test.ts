/**
 * docs/guides/upgrade-kubeadm.md on a cluster that kubeadm made, with Kobe running inside it. The tests build on each other.
 *
 * etcd is not upgraded, because the tests have only one version of it. The add-ons CoreDNS and kube-proxy are left out for lack of images.
 */

import { randomUUID } from 'node:crypto'
import { copyFileSync, existsSync, readFileSync, symlinkSync } from 'node:fs'
import { delimiter, join } from 'node:path'
import { afterAll, beforeAll, beforeEach, describe, expect, onTestFinished, test } from 'vitest'
import { etcdutlDir } from '../../../scripts/assets/kubeadm.ts'
import { kubernetesDir, previousKubernetes, testKubernetes } from '../../../scripts/assets/kubernetes.ts'
import { imageArchive } from '../../../scripts/image/checkout-image.ts'
import { JOBS } from '../../../src/api/builtin/batch.ts'
import { LEASES } from '../../../src/api/builtin/coordination.ts'
import { CONFIG_MAPS } from '../../../src/api/builtin/core.ts'
import { NODES } from '../../../src/api/builtin/node.ts'
import { PODS } from '../../../src/api/builtin/pod.ts'
import { MANAGED_CLUSTERS } from '../../../src/api/v1alpha1/resources.ts'
import { createInformer } from '../../../src/kube/cache/informer.ts'
import type { KubeClient } from '../../../src/kube/client/client.ts'
import { createKubeClient } from '../../../src/kube/client/kube-client.ts'
import { commandsUnder } from '../../e2e/install/support.ts'
import { followGuide } from '../../support/harness/follow-guide.ts'
import { deployChart, NAMESPACE } from '../../support/harness/helm.ts'
import { createTestKobe, type TestKobe } from '../../support/harness/kobe.ts'
import {
  ALL_NODES,
  bootMachines,
  CONTROL_NODES,
  type KubeadmMachines,
  WORKERS,
} from '../../support/harness/kubeadm/machines.ts'
import { makeCluster } from '../../support/harness/kubeadm/make-cluster.ts'
import { startWitnesses } from '../../support/harness/kubeadm/witnesses.ts'
import { type Block, blocksOf, expectPrinted, readFromRoot } from '../../support/harness/manual.ts'
import { freePorts } from '../../support/harness/real-pair.ts'
import { shell, shellOk, TOOL_PATH } from '../../support/harness/shell.ts'
import { blockOnTestedKubernetes, onTestedKubernetes } from '../../support/harness/tested-version.ts'
import { needs } from '../../support/needs.ts'
import { eventually, kubectl, ok, ROOT, start } from '../../support/run.ts'
import { say } from '../../support/say.ts'

const PATIENCE_MS = 900_000
const [PREVIOUS, CURRENT] = [previousKubernetes(), testKubernetes()]
const FAILED = 9
const PROD = { name: 'prod', namespace: NAMESPACE }
/** These checks only warn: they are about this machine's kernel, CoreDNS, and a Job that has 15 s on shared cores. */
const KUBEADM_FLAGS =
  '--etcd-upgrade=false --ignore-preflight-errors=SystemVerification,CoreDNSUnsupportedPlugins,CoreDNSMigration,CreateJob'
const FOLDERS = ['/etc', '/usr', '/usr/bin', '/lib', '/var', '/root', '/opt', '/home', '/tmp', '/run', '/dev', '']

const blockUnder = (section: string, wanted: string): Block =>
  blocksOf('docs/guides/upgrade-kubeadm.md')
    .map(blockOnTestedKubernetes)
    .find(({ heading, language }) => heading === section && language === wanted)!

describe.runIf(needs('kubectl', 'cluster', 'previous-kubelet', 'kubeadm', 'image'))(
  'a kubeadm cluster',
  { timeout: PATIENCE_MS },
  () => {
    const cleanup = new AsyncDisposableStack()
    let machines: KubeadmMachines
    let kobe: TestKobe
    let kubeconfig: string
    let client: KubeClient
    let witnesses: Awaited<ReturnType<typeof startWitnesses>>
    let writtenBeforeSnapshot: string[]
    let firstOperation: string
    /** By the UID of each upgrade's Job: its node and its argument. */
    const upgrades = new Map<string, string>()
    const printed = new Map<Block, string>()
    let broken = false

    const versions = async () => (await client.list(NODES)).items.map(({ status }) => status?.nodeInfo?.kubeletVersion)
    const cordoned = async () => (await client.list(NODES)).items.filter(({ spec }) => spec?.unschedulable)
    const status = async () => (await client.get(MANAGED_CLUSTERS, PROD)).status
    const upgrade = onTestedKubernetes(commandsUnder('upgrade-kubeadm.md', 'Run the upgrade'))

    /** The output is compared at the end, so that a difference does not keep the later steps from running. */
    async function follow(section: string, expectedCode = 0): Promise<string> {
      const block = blockUnder(section, 'sh')
      const { code, stdout } = await shell(kobe, ['exec 2>&1', ...block.lines].join('\n'), { KUBECONFIG: kubeconfig })
      expect(code, stdout).toBe(expectedCode)
      printed.set(block, stdout)
      return stdout
    }

    beforeAll(async () => {
      machines = await bootMachines(cleanup)
      kobe = cleanup.adopt(createTestKobe(), (it) => it.dispose())
      symlinkSync(join(ROOT, 'examples'), join(kobe.dir, 'examples'))
    }, PATIENCE_MS)
    afterAll(() => cleanup.disposeAsync(), PATIENCE_MS)
    // IMPORTANT: kubeadm must not run unless the first tests have passed.
    beforeEach(({ skip, onTestFailed }) => {
      skip(broken, 'an earlier step failed')
      onTestFailed(async () => {
        broken = true
        if (kubeconfig) say(await kubectl(kubeconfig, ['get', 'nodes,pods,jobs', '-A', '-o=wide']).catch(String))
      })
    })

    test.each(ALL_NODES)('what %s writes stays on it', async (node) => {
      const mounts = readFileSync(`/proc/${machines.pidOf(node)}/mounts`, 'utf8')
        .split('\n')
        .map((line) => line.split(' '))
      const onDisk = mounts.filter(([device]) => device?.startsWith('/dev/')).map(([, path]) => path)
      expect(onDisk.filter((path) => path !== '/var')).toEqual([])
      const file = `probe-${randomUUID()}`
      await machines.sh(node, FOLDERS.map((folder) => `touch ${folder}/${file}`).join('\n'))
      const elsewhere = ['', ...ALL_NODES.filter((other) => other !== node).map((other) => machines.pathOn(other, ''))]
      expect(
        elsewhere.flatMap((root) => FOLDERS.map((folder) => `${root}${folder}/${file}`)).filter(existsSync),
      ).toEqual([])
      for (const folder of ['etc', 'usr'])
        expect(existsSync(join(machines.dir, node, 'var/lib/overlays', folder, 'changes', file))).toBe(true)
    })

    test('a node has no means to change the kernel, the disks or the power of this machine', async () => {
      const isWritable = async (path: string) => (await machines.attempt('node1', `test -w ${path}`)).code === 0
      const paths = [
        '/proc/sys/kernel/core_pattern',
        '/proc/sys/vm/swappiness',
        '/sys/kernel',
        '/proc/sys/net/ipv4/ip_forward',
      ]
      expect(await Promise.all(paths.map(isWritable))).toEqual([false, false, false, true])
      expect(await machines.sh('node1', 'find /dev -type b')).toBe('')
      const bounds = /^CapBnd:\s+(\w+)/m.exec(readFileSync(`/proc/${machines.pidOf('node1')}/status`, 'utf8'))![1]
      const capabilities = { module: 16n, rawIo: 17n, boot: 22n, time: 25n }
      expect(Object.entries(capabilities).filter(([, bit]) => (BigInt(`0x${bounds}`) >> bit) & 1n)).toEqual([])
    })

    test(`kubeadm makes it with ${PREVIOUS}, and Kobe is installed in it`, async () => {
      const loads = WORKERS.map((node) => machines.importImage(node, imageArchive()))
      const [made] = await Promise.all([makeCluster(machines), ...loads])
      kubeconfig = made.kubeconfig
      client = cleanup.adopt(createKubeClient({ kubeconfigPath: kubeconfig }), (it) => it.close())
      const address = ['service.type=NodePort', `publicUrl=https://${machines.addressOf('node1')}:30443`]
      await deployChart(kubeconfig, 'rbac.nodes=true', 'rbac.reboot=true', 'members.enabled=false', ...address)
      await made.joinAll()
      expect(await versions()).toEqual(ALL_NODES.map(() => PREVIOUS))
      witnesses = cleanup.adopt(await startWitnesses(machines, kubeconfig, client), (it) => it.stop())
      await shellOk(kobe, commandsUnder('helm.md', '3. Connect the CLI'), { KUBECONFIG: kubeconfig })
      await kubectl(kubeconfig, ['-n', NAMESPACE, 'rollout', 'status', 'deployment/kobe', '--timeout=3m'], {
        timeoutMs: 200_000,
      })
      await eventually('Kobe answers', 60_000, () => shellOk(kobe, 'kobe cluster list').then(() => true))
      await follow('Register the cluster')
      const body = {
        spec: { provider: { reboot: { upgrade: { imagePullPolicy: 'IfNotPresent', env: { KUBEADM_FLAGS } } } } },
      }
      await client.patch(MANAGED_CLUSTERS, PROD, { type: 'merge', body })
      await eventually('the cluster is Running', 180_000, async () => (await status())?.state === 'Running')
      await follow('Preview the upgrade')

      const jobs = createInformer(client, JOBS, { labelSelector: 'app.kubernetes.io/component=node-upgrade' })
      jobs.on(() => {
        for (const { metadata, spec } of jobs.list())
          upgrades.set(metadata.uid, `${spec?.template.spec?.nodeName} ${spec?.template.spec?.containers[0]?.args}`)
      })
      await jobs.start(cleanup.adopt(new AbortController(), (it) => it.abort()).signal)
    })

    test('a flag that was added by hand on the last control node stops the upgrade before any cordon', async () => {
      const manifest = '/etc/kubernetes/manifests/kube-scheduler.yaml'
      await machines.sh('node3', `sed -i 's/^    - kube-scheduler$/&\\n    - --v=1/' ${manifest}`)
      const cause = /node3: the check before the upgrade .*would drop or change --v\./
      expect(await follow('If the upgrade stops', FAILED)).toMatch(cause)
      expect([upgrades.size, await cordoned()]).toEqual([0, []])
      await machines.sh('node3', `sed -i '/--v=1/d' ${manifest}`)
      await eventually('the cluster is Running', 60_000, async () => (await status())?.state === 'Running')
    })

    test('a Job that fails on the second control node leaves the cluster in Alert, and says why', async () => {
      // The check needs that file too.
      const damage = eventually('the checks are over', 300_000, async () => upgrades.size > 0).then(() =>
        machines.sh('node2', 'mv /etc/kubernetes/admin.conf /root'),
      )
      writtenBeforeSnapshot = [...witnesses.seen.written]
      const [{ code, stdout, stderr }] = await Promise.all([shell(kobe, upgrade), damage])
      const cause = /node2: .*the upgrade exited with 1 .*admin\.conf/
      expect({ code, output: stdout + stderr }).toEqual({ code: FAILED, output: expect.stringMatching(cause) })
      const released = await eventually('the cluster is released', 60_000, async () => {
        const now = await status()
        return now?.operation === undefined && now
      })
      expect(released).toMatchObject({ state: 'Alert', lastError: expect.stringMatching(cause) })
      expect(await versions()).toEqual(ALL_NODES.map((node) => (node === 'node1' ? CURRENT : PREVIOUS)))
      expect(await cordoned()).toEqual([])
      firstOperation = released.lastOperation!.name
    })

    /** Kills the process of the replica that leads. */
    async function killOperator(): Promise<void> {
      const { holderIdentity } = (await client.get(LEASES, { namespace: NAMESPACE, name: 'kobe-operator' })).spec!
      const { items } = await client.list(PODS, { namespace: NAMESPACE })
      const { spec, status } = items.find(({ metadata }) => holderIdentity?.startsWith(`${metadata.name}-`))!
      const container = status!.containerStatuses![0]!.containerID!.replace('containerd://', '')
      await machines.sh(spec.nodeName!, `ctr -n k8s.io tasks kill --signal SIGKILL ${container}`)
    }

    test('the same command finishes without a second `upgrade apply`, although the operator is killed', async () => {
      await machines.sh('node2', 'mv /root/admin.conf /etc/kubernetes')
      const kill = eventually('node2 gets its second Job', 300_000, async () => upgrades.size === 4).then(killOperator)
      await Promise.all([follow('Run the upgrade'), kill])
      const eachNode = ALL_NODES.map((node) => `${node} node`)
      expect([...upgrades.values()].sort()).toEqual(['node1 apply', 'node2 node', ...eachNode].sort())
      await eventually('the cluster is Running', 60_000, async () => (await status())?.state === 'Running')
      expect(await cordoned()).toEqual([])
    })

    test(`every API server and every kubelet reports ${CURRENT}`, async () => {
      expect(await versions()).toEqual(ALL_NODES.map(() => CURRENT))
      await follow('Check that it worked')
      for (const node of CONTROL_NODES) {
        const server = `--server=https://${machines.addressOf(node)}:6443`
        expect(await machines.sh(node, '"$(command -v kubelet).old" --version')).toContain(PREVIOUS)
        expect(JSON.parse(await kubectl(kubeconfig, [server, 'get', '--raw=/version'])).gitVersion).toBe(CURRENT)
      }
    })

    test('etcd always had its quorum, and no write or request was lost', async () => {
      await witnesses.stop()
      const { healthyMembers, written, requests, failedRequests } = witnesses.seen
      say(`${healthyMembers.length} samples of etcd, ${written.length} writes, ${requests} requests`)
      expect(Math.min(healthyMembers.length, written.length, requests)).toBeGreaterThan(100)
      expect(Math.min(...healthyMembers)).toBeGreaterThanOrEqual(2)
      expect(failedRequests).toEqual([])
      const stored = new Set(
        (await client.list(CONFIG_MAPS, { namespace: 'default' })).items.map(({ metadata }) => metadata.name),
      )
      expect(written.filter((name) => !stored.has(name))).toEqual([])
    })

    test("the hook's snapshot restores, by the runbook, into an etcd that has the earlier objects", async () => {
      const [clientPort, peerPort] = await freePorts()
      const [endpoint, peer] = [`http://127.0.0.1:${clientPort}`, `http://127.0.0.1:${peerPort}`]
      const [SNAPSHOT, DATA] = [join(kobe.dir, 'snapshot.db'), join(kobe.dir, 'etcd')]
      copyFileSync(machines.pathOn('node1', `/var/lib/etcd-${firstOperation}.db`), SNAPSHOT)
      const env = {
        SNAPSHOT,
        DATA,
        NAME: 'node1',
        PEER: peer,
        MEMBERS: `node1=${peer}`,
        PATH: [etcdutlDir(), TOOL_PATH].join(delimiter),
      }
      await followGuide(blocksOf('docs/guides/restore-etcd.md'), { cwd: kobe.dir, env })

      const program = (name: string) => join(kubernetesDir()!, 'bin', name)
      const urls = [
        `--listen-client-urls=${endpoint}`,
        `--advertise-client-urls=${endpoint}`,
        `--listen-peer-urls=${peer}`,
      ]
      const etcd = start(program('etcd'), ['--name=node1', `--data-dir=${DATA}`, ...urls])
      onTestFinished(async () => {
        etcd.child.kill()
        await etcd.exited
      })
      const prefix = '/registry/configmaps/default/'
      const keys = await eventually('etcd answers', 60_000, () =>
        ok(program('etcdctl'), [`--endpoints=${endpoint}`, 'get', '--prefix', '--keys-only', prefix]),
      )
      const restored = keys.split('\n').map((key) => key.replace(prefix, ''))
      expect(writtenBeforeSnapshot).not.toEqual([])
      expect(restored).toEqual(expect.arrayContaining(writtenBeforeSnapshot))
      expect(restored).not.toContain(witnesses.seen.written.at(-1))
    })

    test('the guide shows the example, and what its commands printed', () => {
      const shown = blockUnder('Register the cluster', 'yaml').lines.join('\n')
      expect(readFromRoot('examples/managed-cluster-kubeadm.yaml')).toContain(shown)
      expect(printed.size).toBe(5)
      for (const [block, output] of printed) expectPrinted(block, output)
    })
  },
)
