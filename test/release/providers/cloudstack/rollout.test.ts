/** `cs` drives Kobe, and Kobe drives the VMs of a CloudManaged cluster. The tests build on each other. */
import { afterAll, beforeAll, beforeEach, describe, expect, onTestFinished, test } from 'vitest'
import { type CloudStackWorld, PATIENCE_MS, startWorld, WORKERS } from '../../../e2e/providers/cloudstack/world.ts'
import { cs } from '../../../support/fakes/cloudstack-server/cs.ts'
import { KEYS } from '../../../support/fakes/cloudstack-server/signature.ts'
import { type RealCluster, startRealCluster, whyNoRealCluster } from '../../../support/harness/real-cluster.ts'
import { superviseMachines } from '../../../support/harness/real-nodes/machines.ts'
import { needs } from '../../../support/needs.ts'
import { eventually } from '../../../support/run.ts'

const KEY_OF = { nodeofferings: 'offering', noderootdisksizes: 'size', nodeaffinitygroups: 'affinitygroup' }
const map = (name: keyof typeof KEY_OF, byType: Record<string, string | number>): string =>
  Object.entries(byType)
    .map(([type, value], index) => `${name}[${index}].node=${type} ${name}[${index}].${KEY_OF[name]}=${value}`)
    .join(' ')
const outOfDate = (etcd: number, control: number, worker: number) => ({
  etcdnodesoutofdate: etcd,
  controlnodesoutofdate: control,
  workernodesoutofdate: worker,
})
const failure = (errorcode: number, text: RegExp) => ({ errorcode, errortext: expect.stringMatching(text) })
const workers = whyNoRealCluster === undefined ? 'real kubelets' : `simulated (${whyNoRealCluster})`

describe.runIf(needs('kubectl', 'kubernetes', 'cs'))(
  `etcd and control nodes are simulated, workers are ${workers}`,
  { timeout: PATIENCE_MS },
  () => {
    const cleanup = new AsyncDisposableStack()
    let real: RealCluster | undefined
    let world: CloudStackWorld
    beforeAll(async () => {
      if (whyNoRealCluster === undefined)
        real = cleanup.adopt(await startRealCluster({ nodes: 3 }), (it) => it.dispose())
      world = await startWorld(cleanup, 'CloudManaged', real)
    }, PATIENCE_MS)
    afterAll(() => cleanup.disposeAsync())
    beforeEach(() => {
      world.cloud.requests.length = 0
    })

    const update = (params: string) => world.cs(`updateKubernetesCluster id=prod ${params}`)
    const list = () => world.cs('listKubernetesClusters')
    const stopped = () => world.received('stopVirtualMachine')
    const jobEnded = (jobid: string) =>
      eventually('the job has ended', PATIENCE_MS, async () => {
        const { body } = await cs(world.account(), 'queryAsyncJobResult', `jobid=${jobid}`)
        return body.jobstatus !== 0 && body
      })
    /** Starts a rollout, and holds CloudStack's jobs once `count` VMs are to be stopped. */
    async function rollUntilStops(count: number, params: string) {
      const release = world.cloud.holdJobs()
      onTestFinished(release)
      const { jobid } = await update(`${params} --async`)
      await expect.poll(stopped, { timeout: 120_000 }).toHaveLength(count)
      return { jobid, release }
    }

    test("cs lists the cluster, and gets CloudStack's codes for a wrong signature, an expired one and an unknown parameter", async () => {
      expect(await list()).toMatchObject({ name: 'prod', state: 'Running', size: 3, controlnodes: 2, etcdnodes: 3 })
      expect((await cs({ ...world.account(), secretKey: 'wrong' }, 'listApis')).body.errorcode).toBe(401)
      expect(await world.cs('listApis signatureVersion=3 expires=2020-01-01T00:00:00+0000')).toMatchObject({
        errorcode: 401,
      })
      expect(await update('rolout=true --post')).toMatchObject(failure(431, /^rolout: unknown parameter/))
    })

    test('every refusal names its parameter and changes nothing', async () => {
      const refuses = async (params: string, text: RegExp) =>
        expect(await update(params)).toMatchObject(failure(431, text))
      const { cluster } = world
      const { vms } = cluster
      await refuses('maxunavailable=2', /^maxunavailable: needs rollout=true/)
      await refuses('cancelrollout=true', /^cancelrollout: no rollout/)
      await refuses(map('nodeofferings', { default: 'large' }), /^nodeofferings: node must be/)
      await refuses(map('nodeofferings', { worker: 'none' }), /^nodeofferings: .*no service offering/)
      await refuses(map('nodeaffinitygroups', { worker: 'dedicated' }), /^nodeaffinitygroups: .*dedication/)
      await refuses(map('noderootdisksizes', { worker: 0 }), /^noderootdisksizes: must be/)
      await refuses(`${map('noderootdisksizes', { worker: 10 })} rollout=true`, /^noderootdisksizes: .*cannot shrink/)
      vms[0]!.diskOffering = 'strict'
      await refuses(`${map('noderootdisksizes', { worker: 30 })} rollout=true`, /^noderootdisksizes: .*fixed size/)
      vms[0]!.diskOffering = 'flexible'
      cluster.vms = vms.slice(0, -1)
      await refuses(`${map('nodeofferings', { etcd: 'large' })} rollout=true`, /^nodeofferings: .*no quorum/)
      cluster.vms = vms
      expect(await world.host('get', 'managedcluster', 'prod', '-o', 'jsonpath={.metadata.generation}')).toBe('1')
      expect(stopped()).toEqual([])
    })

    test('rollout=false only stores the settings of each type, even a disk that would shrink', async () => {
      expect(await update(map('noderootdisksizes', { worker: 10 }))).toMatchObject({
        workernoderootdisksize: 10,
        etcdofferingid: 'small',
      })
      const maps = [
        map('nodeofferings', { control: 'medium', worker: 'large' }),
        map('noderootdisksizes', { etcd: 30, worker: 40 }),
        map('nodeaffinitygroups', { etcd: 'a', worker: 'b,c' }),
      ]
      expect(await update(`${maps.join(' ')} rollout=false`)).toMatchObject(outOfDate(3, 2, 3))
      expect(stopped()).toEqual([])
    })

    test('rollout=true rolls etcd, control, then workers; both kinds of job survive an operator restart', async () => {
      const { jobid, release } = await rollUntilStops(1, 'rollout=true')
      await world.restartOperator()
      expect(await list()).toMatchObject({ state: 'Updating', jobid })
      for (const other of ['stopKubernetesCluster id=prod', 'scaleKubernetesCluster id=prod size=2'])
        expect(await world.cs(other)).toMatchObject(failure(536, /holds the cluster/))
      release()
      await world.host('wait', 'managedcluster/prod', '--for=jsonpath={.status.lastOperation.phase}', '--timeout=500s')
      const kubernetescluster = { state: 'Running', cpunumber: '18', ...outOfDate(0, 0, 0) }
      expect(await jobEnded(jobid)).toMatchObject({ jobstatus: 1, jobresult: { kubernetescluster } })
      expect(stopped()).toEqual(['etcd1', 'etcd2', 'etcd3', 'prod-control-1a', 'prod-control-2b', ...WORKERS])
      expect(new Set(world.cluster.vms.map((vm) => `${vm.offering} ${vm.diskGB} ${vm.affinityGroups}`))).toEqual(
        new Set(['large 40 b,c,dedicated', 'medium 20 dedicated', 'small 30 a,dedicated']),
      )
      expect(await world.cordoned()).toEqual([])
      if (real === undefined) return
      const machines = cleanup.adopt(superviseMachines(real, []), (it) => it.stop())
      for (const name of WORKERS)
        expect([machines.boots(name).length, machines.memoryLimit(name)]).toEqual([2, 4 * 2 ** 30])
    })

    test('a VM that finds no capacity gets its offering back, and lasterror says why', async () => {
      world.cloud.full.add('small')
      expect(await update(`${map('nodeofferings', { control: 'small' })} rollout=true`)).toMatchObject(
        failure(530, /capacity/),
      )
      expect(await list()).toMatchObject({
        ...outOfDate(0, 2, 0),
        lasterror: expect.stringMatching(/prod-control-1a.*533/),
      })
      expect(world.cluster.state).toBe('Running')
      await update(map('nodeofferings', { control: 'medium' }))
    })

    test.runIf(needs('cluster'))(
      "CloudStack's drain timeout ends a drain that a budget blocks",
      async () => {
        const overrides = JSON.stringify({ spec: { nodeName: 'node3', terminationGracePeriodSeconds: 1 } })
        await real!.kubectl(['run', 'db', '--image=busybox:1.35', `--overrides=${overrides}`, '--', 'sleep', '3600'])
        await real!.kubectl(['create', 'pdb', 'db', '--selector=run=db', '--min-available=1'])
        await real!.kubectl(['wait', 'pod/db', '--for=condition=Ready', '--timeout=60s'])
        await world.host('patch', 'managedcluster', 'prod', '--type=merge', '-p', '{"spec":{"drain":{"force":true}}}')
        await world.configure({ configuration: { 'cloud.kubernetes.cluster.node.drain.timeout': 2 } })
        expect(await update(`${map('noderootdisksizes', { worker: 60 })} rollout=true`)).toMatchObject(
          failure(530, /node3.*default\/db/),
        )
        expect([stopped(), await world.cordoned()]).toEqual([['node1', 'node2'], []])
        await real!.kubectl(['delete', 'pdb', 'db'])
        await world.configure({ configuration: null })
      },
      200_000,
    )

    test('cancelrollout stops after the batch, which leaves one worker up', async () => {
      const { jobid, release } = await rollUntilStops(
        2,
        `${map('noderootdisksizes', { worker: 80 })} rollout=true maxunavailable=9`,
      )
      const marks = (await world.cordoned()).map(
        ({ metadata, status }) =>
          metadata.annotations?.['cloudstack.apache.org/rollout-boot-id'] === status!.nodeInfo!.bootID,
      )
      expect(marks).toEqual([true, true])
      await update('cancelrollout=true')
      release()
      expect((await jobEnded(jobid)).jobresult).toMatchObject(failure(530, /Cancelled/))
      expect(await list()).toMatchObject({ state: 'Running', ...outOfDate(0, 0, 1) })
      expect(await world.cordoned()).toEqual([])
    })

    test('without access to etcd, the workers roll and lasterror names the skipped nodes', async () => {
      await world.configure({ ssh: null })
      const result = await update(`${map('nodeofferings', { etcd: 'large', control: 'large' })} rollout=true`)
      expect(result).toMatchObject({ state: 'Running', ...outOfDate(3, 2, 0) })
      for (const word of ['etcd1', 'prod-control-2b', 'etcdSecretRef']) expect(result.lasterror).toContain(word)
      expect(stopped()).toEqual(['node3'])
    })

    test("the guide's rollout succeeds, which clears lasterror", async () => {
      await update(map('nodeofferings', { etcd: 'small', control: 'medium' }))
      const { url, apiKey, secretKey } = world.account()
      await world.followGuide('Roll out with it', {
        CLOUDSTACK_ENDPOINT: url,
        CLOUDSTACK_KEY: apiKey,
        CLOUDSTACK_SECRET: secretKey,
      })
      expect(await list()).not.toHaveProperty('lasterror')
    })

    test('no key or signature is logged', () => {
      const { apiKey, secretKey } = world.account()
      expect(world.kobe.log()).toContain('/client/api')
      for (const secret of [apiKey, secretKey, ...Object.values(KEYS), 'signature=', 'PRIVATE KEY'])
        expect(world.kobe.log()).not.toContain(secret)
    })
  },
)
