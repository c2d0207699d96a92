/** `kobe up` rotates the Machines of a cluster under the real manager of Cluster API. The infrastructure provider is a stand-in. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { NODES } from '../../../src/api/builtin/node.ts'
import { type CapiMachine, CLUSTER_NAME_LABEL } from '../../../src/api/cluster-api.ts'
import { createInformer, type Informer } from '../../../src/kube/cache/informer.ts'
import { HOOK } from '../../../src/providers/capi/hooks.ts'
import { CAPI, type ManagementCluster } from '../../support/harness/capi/management-cluster.ts'
import { type PoolWorld, startPoolWorld } from '../../support/harness/capi/pool-world.ts'
import {
  IMAGE_LABEL,
  STAND_IN,
  standInClass,
  standInCluster,
  standInTemplate,
  standInWorkers,
  VERSION,
} from '../../support/harness/capi/stand-in-kinds.ts'
import type { TestKobe } from '../../support/harness/kobe.ts'
import { blocksOf, blockUnder, expectPrinted, isCommands } from '../../support/harness/manual.ts'
import { needs } from '../../support/needs.ts'
import { eventually, kubectl, NODE, ROOT, run } from '../../support/run.ts'
import { say } from '../../support/say.ts'

const namespace = 'fleet'
const POLL = { timeout: 120_000, interval: 500 }
const cleanup = new AsyncDisposableStack()
let host: ManagementCluster
let kobe: TestKobe
let world: PoolWorld
let allMachines: Informer<CapiMachine>

/** The commands of the guide that begin with `prefix`, without the name of their program. */
const inGuide = (prefix: string): string[] =>
  blocksOf('docs/guides/cluster-api-machines.md')
    .filter(isCommands)
    .flatMap(({ lines }) => lines.filter((line) => line.startsWith(prefix)).map((line) => line.replace(/^\w+ /, '')))

async function cli(line: string) {
  const options = { cwd: kobe.dir, env: kobe.env, timeoutMs: 280_000 }
  const { code, stdout, stderr } = await run(NODE, [join(ROOT, 'bin/kobe.js'), ...line.split(' ')], options)
  say(`$ kobe ${line}\n${stdout}${stderr}`)
  return { code, output: stdout + stderr }
}
async function succeed(line: string): Promise<string> {
  const { code, output } = await cli(line)
  expect(code, output).toBe(0)
  return output
}
const inKobe = (...args: string[]) => host.kubectl('-n', 'kobe-system', ...args)
const operations = () => inKobe('get', 'nodeoperations', '-o=jsonpath={.items[*].status}')
const merge = (object: string, spec: object, inNamespace = namespace) =>
  host.kubectl('-n', inNamespace, 'patch', object, '--type=merge', '-p', JSON.stringify({ spec }))
const template = (image: string, clusterName: string) =>
  standInTemplate(
    STAND_IN.machine,
    { namespace, name: `${clusterName}-${image}`, ...{ labels: { [CLUSTER_NAME_LABEL]: clusterName } } },
    { image },
  )

function clusterNamed(name: string) {
  const guest = () => host.standIn.guest(name)!
  const machines = async () =>
    (await host.client.list(CAPI.machines, { namespace, labelSelector: `${CLUSTER_NAME_LABEL}=${name}` })).items
  const nodes = async () => (await guest().client.list(NODES)).items
  const images = async () => (await nodes()).map(({ metadata }) => metadata.labels?.[IMAGE_LABEL]).sort()
  const hooked = async () => (await machines()).filter(({ metadata }) => metadata.annotations?.[HOOK])
  const inGuest = (line: string) => kubectl(join(kobe.dir, `${name}.yaml`), line.split(' '))
  const cordoned = async () => (await nodes()).filter(({ spec }) => spec?.unschedulable).map((one) => one.metadata.name)
  const configure = (spec: object) => merge(`managedcluster/${name}`, spec, 'kobe-system')
  return {
    machines,
    images,
    hooked,
    inGuest,
    cordoned,
    configure,
    held: async () => (await hooked()).filter(({ metadata }) => metadata.deletionTimestamp),
    /** Starts a workload under a disruption budget, and registers the cluster. */
    async register(size: number, create: string): Promise<void> {
      await eventually('the nodes have joined', 180_000, async () => (await nodes()).length === size)
      writeFileSync(join(kobe.dir, `${name}.yaml`), guest().kubeconfig)
      await inGuest('wait nodes --all --for=condition=Ready')
      await inGuest('create deployment web --image web:1 --replicas 4')
      await inGuest('create pdb web --selector app=web --max-unavailable 1')
      await succeed(create)
      await configure({ drain: { retryInterval: '1s' } })
      await eventually('every Machine has the hook', 120_000, async () => (await hooked()).length === size)
    },
    /** The label is the stand-in's own record of the template that a Node was made from. */
    async expectSettled(image: string, size: number): Promise<void> {
      await expect.poll(images, POLL).toEqual(Array(size).fill(image))
      await expect.poll(machines, POLL).toHaveLength(size)
      const labelSelector = `${CLUSTER_NAME_LABEL}=${name}`
      const { items } = await host.client.list(CAPI.machineDeployments, { namespace, labelSelector })
      expect(items.map(({ spec }) => spec.replicas)).toEqual([size])
      expect(await cordoned()).toEqual([])
      await inGuest('rollout status deployment/web')
    },
    /** Records every Machine that exists from now on, and those that Cluster API drains itself. */
    watch() {
      const seen = { names: new Set<string>(), drainedByClusterApi: new Set<string>() }
      const stop = allMachines.on(({ object }) => {
        if (object.spec.clusterName !== name) return
        seen.names.add(object.metadata.name)
        if (JSON.stringify(object.status ?? {}).includes('"nodeDrainStartTime"'))
          seen.drainedByClusterApi.add(object.metadata.name)
      })
      return { ...seen, [Symbol.dispose]: stop }
    },
  }
}

describe.runIf(needs('cluster-api', 'controller-manager', 'kubectl'))(
  'provider clusterApi',
  { timeout: 400_000 },
  () => {
    beforeAll(async () => {
      world = await startPoolWorld(cleanup, [])
      host = world.host
      kobe = world.kobe
      allMachines = createInformer(host.client, CAPI.machines)
      await allMachines.start(cleanup.adopt(new AbortController(), (it) => it.abort()).signal)
      await host.kubectl('create', 'namespace', namespace)
      for (const line of inGuide('kubectl ')) await kubectl(host.kubeconfigPath, line.split(' '), { cwd: ROOT })
    }, 240_000)
    afterAll(() => cleanup.disposeAsync())

    describe('a MachineDeployment', () => {
      const prod = clusterNamed('prod')
      beforeAll(async () => {
        await host.apply(
          ...standInCluster({ namespace, name: 'prod' }),
          ...standInWorkers({ namespace, name: 'prod-workers' }, 'prod', 4),
          ...['v2', 'v3'].map((image) => template(image, 'prod')),
          template('v2', 'other'),
        )
        await prod.register(4, inGuide('kobe cluster create')[0]!)
      }, 300_000)

      test('mistakes are refused with their reason', async () => {
        const other = 'cluster create other --kubeconfig prod.yaml --group workers=worker --provider clusterApi'
        for (const [line, words] of [
          [`${other} --capi-group workers=a`, '--capi-cluster'],
          [`${other} --capi-cluster prod`, 'is not a namespace and a name'],
          [`${other} --capi-cluster fleet/prod --capi-group gpu=a`, 'there is no node group gpu'],
          ['node rotate prod --image none', 'has no StandInMachineTemplate none'],
          ['node rotate prod --image other-v2', `with the label ${CLUSTER_NAME_LABEL}=prod`],
          ['cluster destroy prod --yes', 'Cluster API owns this cluster'],
        ] as const)
          expect(await cli(line)).toMatchObject({
            code: expect.toSatisfy(Boolean),
            output: expect.stringContaining(words),
          })
        await expect(prod.configure({ provider: { clusterApi: { clusterName: 'other' } } })).rejects.toThrow(
          'cannot be changed',
        )
      })

      test('four Machines are rotated to a new template under a disruption budget, frozen and resumed', async () => {
        using seen = prod.watch()
        const [dryRun, rotate] = inGuide('kobe node rotate')
        const plan = await succeed(dryRun!)
        expect(plan).toContain('the control plane is left to its own Cluster API provider')
        await prod.inGuest('patch pdb web --type=merge -p {"spec":{"maxUnavailable":0}}')
        await succeed(`${rotate} --no-wait`)
        await expect.poll(operations, POLL).toMatch(/default\/web/)
        await succeed('node freeze prod --reason test')
        await prod.inGuest('patch pdb web --type=merge -p {"spec":{"maxUnavailable":1}}')
        await expect.poll(operations, POLL).toContain('"phase":"Frozen"')
        await expect.poll(prod.cordoned, POLL).toEqual([])
        expect(await prod.images()).toContain('one')

        await world.killAndRestartOperator()
        await succeed('node unfreeze prod')
        expectPrinted(blockUnder('cluster-api-machines.md', 'Rotate'), await succeed('node status prod --follow'))
        await prod.expectSettled('v2', 4)
        expect([seen.names.size, [...seen.drainedByClusterApi]]).toEqual([8, []])
      })

      test('a scale-down removes the named Machine, and a scale-up adds one', async () => {
        using seen = prod.watch()
        const [kept, victim, ...others] = (await prod.machines()).map(({ metadata }) => metadata.name)
        await succeed(`cluster scale prod --remove ${victim}`)
        await prod.expectSettled('v2', 3)
        expect((await prod.machines()).map(({ metadata }) => metadata.name)).toEqual([kept, ...others])
        await succeed('cluster scale prod --size 4')
        await prod.expectSettled('v2', 4)
        expect([seen.names.size, [...seen.drainedByClusterApi]]).toEqual([5, []])
      })

      test('without a new template, a rotation raises the size for its surge and lowers it again', async () => {
        using seen = prod.watch()
        const before = (await prod.machines()).map(({ metadata }) => metadata.name)
        await succeed('node rotate prod --older-than 1s --max-surge 2')
        await prod.expectSettled('v2', 4)
        expect((await prod.machines()).filter(({ metadata }) => before.includes(metadata.name))).toEqual([])
        expect([seen.names.size, [...seen.drainedByClusterApi]]).toEqual([8, []])
      })

      test('a batch that is larger than what Cluster API has deleted makes no Machine of the old template', async () => {
        using seen = prod.watch()
        await succeed('node rotate prod --image prod-v3 --max-surge 0 --max-unavailable 2')
        await prod.expectSettled('v3', 4)
        expect([seen.names.size, [...seen.drainedByClusterApi]]).toEqual([8, []])
      })

      test('a Machine that somebody else deletes is let go', async () => {
        using seen = prod.watch()
        await expect.poll(prod.hooked, POLL).toHaveLength(4)
        const { metadata } = (await prod.machines())[0]!
        await host.client.delete(CAPI.machines, { namespace, name: metadata.name })
        await expect.poll(async () => JSON.stringify(await prod.machines()), POLL).not.toContain(metadata.name)
        await prod.expectSettled('v3', 4)
        expect([...seen.drainedByClusterApi]).toEqual([metadata.name])
      })

      test('a paused Cluster freezes the rotation, which says so', async () => {
        await merge('cluster/prod', { paused: true })
        await succeed('node rotate prod --older-than 1s --no-wait')
        await expect.poll(operations, POLL).toContain('Cluster fleet/prod is paused')
        await succeed('node cancel prod')
        await merge('cluster/prod', { paused: false })
        await prod.expectSettled('v3', 4)
      })
    })

    describe('under a ClusterClass', () => {
      const classy = clusterNamed('classy')
      const setImage = (value: string) =>
        merge('cluster/classy', { topology: { variables: [{ name: 'image', value }] } })
      beforeAll(async () => {
        const workers = { machineDeployments: [{ class: 'default-worker', name: 'md-0', replicas: 3 }] }
        const topology = { classRef: { name: 'small' }, version: VERSION, workers }
        await host.apply(...standInClass({ namespace, name: 'small' }))
        await host.kubectl('-n', namespace, 'wait', 'clusterclass/small', '--for=condition=VariablesReady')
        const metadata = { namespace, name: 'classy' }
        await host.apply({ apiVersion: 'cluster.x-k8s.io/v1beta2', kind: 'Cluster', metadata, spec: { topology } })
        await classy.register(
          3,
          'cluster create classy --kubeconfig classy.yaml --group workers=worker --provider clusterApi --capi-cluster fleet/classy --capi-group workers=md-0',
        )
      }, 300_000)

      test('the size is changed in the topology, and the named Machine goes', async () => {
        using seen = classy.watch()
        expect((await cli('node rotate classy --image prod-v2')).output).toContain("change the Cluster's variables")
        const [victim, ...others] = (await classy.machines()).map(({ metadata }) => metadata.name)
        await succeed(`cluster scale classy --remove ${victim}`)
        await classy.expectSettled('one', 2)
        expect((await classy.machines()).map(({ metadata }) => metadata.name)).toEqual(others)
        await succeed('node rotate classy --older-than 1s')
        await classy.expectSettled('one', 2)
        expect([seen.names.size, [...seen.drainedByClusterApi]]).toEqual([5, []])
      })

      test('a changed variable waits for the window of automatic mode', async () => {
        using seen = classy.watch()
        const hour = (ahead: number) => `${String((new Date().getUTCHours() + ahead) % 24).padStart(2, '0')}:00`
        await classy.configure({ policy: { mode: 'Automatic', windows: [{ start: hour(6), end: hour(7) }] } })
        await expect.poll(classy.hooked, POLL).toHaveLength(2)
        await setImage('two')
        await expect.poll(classy.held, POLL).toHaveLength(1)
        await expect
          .poll(() => inKobe('get', 'managedcluster/classy', '-o=jsonpath={.status.policy.reason}'), POLL)
          .toBe('WindowClosed')
        await expect.poll(() => inKobe('get', 'events'), POLL).toContain('Cluster API waits for Kobe to replace')
        expect([await classy.images(), await classy.cordoned()]).toEqual([['one', 'one', 'two'], []])
        expect(await succeed('cluster show classy')).toContain('wanted')
        expect((await cli('cluster scale classy --size 1')).output).toContain('is rolling out a new template')

        await classy.configure({ policy: { windows: [] } })
        await classy.expectSettled('two', 2)
        expect([seen.names.size, [...seen.drainedByClusterApi]]).toEqual([4, []])
      })

      test('deleting the ManagedCluster waits for the manager, takes every hook off, and Cluster API finishes alone', async () => {
        await classy.configure({ policy: { mode: 'Manual' } })
        await expect.poll(classy.hooked, POLL).toHaveLength(2)
        await setImage('three')
        await expect.poll(classy.held, POLL).toHaveLength(1)
        await host.manager.stop()
        await inKobe('delete', 'managedcluster/classy', '--wait=false')
        await expect.poll(() => inKobe('get', 'managedcluster/classy', '-o=yaml'), POLL).toContain('cannot remove the')
        await host.manager.start()
        await inKobe('wait', 'managedcluster/classy', '--for=delete', '--timeout=55s')
        expect(JSON.stringify((await classy.machines()).map(({ metadata }) => metadata.annotations))).not.toContain(
          'kobe',
        )
        await classy.expectSettled('three', 2)
      })
    })
  },
)
