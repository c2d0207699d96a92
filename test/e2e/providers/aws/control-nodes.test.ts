/**
 * Auto Scaling groups on moto whose instances host real etcd members. The test plays their user data: it joins each new instance
 * to etcd, and kills the member of each terminated one. Kubelets are simulated, and a stub answers for the API servers.
 */
import { once } from 'node:events'
import { readFileSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:https'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { SECRETS } from '../../../../src/api/builtin/core.ts'
import { NODES } from '../../../../src/api/builtin/node.ts'
import { systemClock } from '../../../../src/kube/clock.ts'
import { createAwsProvider } from '../../../../src/providers/aws-autoscaling/aws-provider.ts'
import type { ClusterTarget, Provider } from '../../../../src/providers/provider.ts'
import { testCleanup } from '../../../support/fakes/cloudstack-server/provider-fixture.ts'
import { createMemoryKube } from '../../../support/fakes/memory-kube.ts'
import { type Moto, REGION, startMoto } from '../../../support/fakes/moto.ts'
import { createTestCertificates, type TestCertificates } from '../../../support/fixtures/certificates.ts'
import { startEtcdCluster } from '../../../support/harness/real-nodes/etcd-cluster.ts'
import { repeat } from '../../../support/harness/real-nodes/machines.ts'
import { freePorts } from '../../../support/harness/real-pair.ts'
import { startSimulatedGuest } from '../../../support/harness/simulated-guest.ts'
import { needs } from '../../../support/needs.ts'
import { eventually, ROOT } from '../../../support/run.ts'
import { say } from '../../../support/say.ts'

const GUIDE = readFileSync(join(ROOT, 'docs/guides/aws.md'), 'utf8')
const inGuide = (words: string): string =>
  GUIDE.split('\n')
    .find((line) => /^(kobe|kubectl) /.test(line) && line.includes(words))!
    .replace(/^\w+ /, '')
const ADDRESSES = Array.from({ length: 20 }, (_, at) => `127.0.0.${at + 1}`)
const PATIENCE_MS = 120_000

describe.runIf(needs('kubectl', 'kubernetes', 'moto'))(
  'Auto Scaling groups that host etcd',
  { timeout: 900_000 },
  () => {
    const shared = new AsyncDisposableStack()
    let aws: Moto
    let certificates: TestCertificates
    let secret: Record<string, string>
    beforeAll(async () => {
      aws = await startMoto(shared)
      certificates = await createTestCertificates(undefined, ADDRESSES)
      secret = { 'ca.crt': certificates.ca, 'tls.crt': certificates.client.cert, 'tls.key': certificates.client.key }
    }, 180_000)
    afterAll(() => shared.disposeAsync())

    /** A group of three. Members are named `member-ID`, which says nothing to Kobe: it has to find them by their address. */
    async function startGroup(cleanup: AsyncDisposableStack, name: string) {
      await aws.createGroup(name, { DesiredCapacity: 3 })
      const addresses = new Map<string, string>()
      async function instanceIds(): Promise<string[]> {
        const InstanceIds = (await aws.group(name)).Instances!.map(({ InstanceId }) => InstanceId!)
        if (InstanceIds.every((id) => addresses.has(`member-${id}`))) return InstanceIds
        const { Reservations } = await aws.ec2.describeInstances({ InstanceIds })
        for (const one of Reservations!.flatMap(({ Instances }) => Instances!))
          addresses.set(`member-${one.InstanceId}`, one.PrivateIpAddress!)
        return InstanceIds
      }
      const [etcdPort, apiServerPort] = await freePorts()
      const addressOf = (member: string) => addresses.get(member)!
      const ids = await instanceIds()
      const members = ids.map((id) => `member-${id}`)
      const etcd = await startEtcdCluster(cleanup, members, { addressOf, port: etcdPort!, certificates })
      return { ids, instanceIds, addressOf, etcd, ports: { etcdPort, apiServerPort } }
    }

    test('three control nodes are replaced with quorum at every moment, also across a kill -9', async () => {
      const cleanup = testCleanup()
      const { ids: old, instanceIds, addressOf, etcd, ports } = await startGroup(cleanup, 'prod-control')
      await aws.createGroup('prod-workers', { DesiredCapacity: 0 })
      const guest = await startSimulatedGuest(cleanup)
      const history: string[] = []
      const record = async (step: string) => {
        const voters = await etcd.voters()
        history.push(`${step} ${voters.filter(({ runs }) => runs).length}/${voters.length}`)
      }

      const joined = new Set<string>()
      /** As with kubeadm, the Node is Ready before its member votes, and gets its role last. */
      async function boot(id: string): Promise<void> {
        const [name, member] = [`node-${id}`, `member-${id}`]
        const apiServer = createServer(certificates.server, (_, response) => response.end('ok'))
        await once(apiServer.listen(ports.apiServerPort, addressOf(member)), 'listening')
        cleanup.defer(() => apiServer.close().closeAllConnections())
        await guest.addNode({ name, providerID: `aws:///${REGION}a/${id}` })
        if (!old.includes(id)) {
          await etcd.addLearner(member)
          await record('join')
          await etcd.promote(member)
        }
        const labels = { 'node-role.kubernetes.io/control-plane': '' }
        await guest.client.patch(NODES, { name }, { type: 'merge', body: { metadata: { labels } } })
      }
      async function bootNewInstances(): Promise<void> {
        for (const id of await instanceIds()) if (!joined.has(id) && joined.add(id)) await boot(id)
      }
      await bootNewInstances()
      cleanup.defer(repeat(500, bootNewInstances))

      // The operator dies at the worst moment: the first member has left etcd, and its instance still runs.
      let restarted: Promise<void> | undefined
      aws.intercept(async (action, params) => {
        if (!action.includes('Terminate')) return undefined
        if (restarted === undefined) {
          restarted = guest.killAndRestartOperator()
          return { status: 500, code: 'InternalFailure' }
        }
        await etcd.kill(`member-${params.get('InstanceId')}`)
        await record('terminate')
        return undefined
      })

      for (const [file, pem] of Object.entries(secret)) writeFileSync(join(guest.kobe.dir, file), pem)
      const files = inGuide('generic prod-etcd').replaceAll('--from-file=', `--from-file=${guest.kobe.dir}/`)
      await guest.onHost(...files.split(' '))
      writeFileSync(
        join(guest.kobe.dir, 'ports.json'),
        JSON.stringify({ provider: { type: 'awsAutoScaling', awsAutoScaling: ports } }),
      )
      const create = `${inGuide('--aws-etcd-secret')} --aws-endpoint ${aws.url} --file ports.json`
      expect((await guest.cli(create.replace('prod-etcd', 'none'))).output).toContain('there is no Secret none')
      expect(await guest.cli(create)).toMatchObject({ code: 0 })
      await guest.configure()

      const setSecret = (etcdSecretRef: object | null) =>
        guest.onHost(
          'patch',
          'managedcluster/prod',
          '--type=merge',
          '-p',
          JSON.stringify({ spec: { provider: { awsAutoScaling: { etcdSecretRef } } } }),
        )
      const rotate = inGuide('rotate prod --group control')
      await setSecret(null)
      await eventually('without the certificate, the plan leaves all three out', PATIENCE_MS, async () => {
        const { leftOut } = JSON.parse((await guest.cli(`${rotate} --dry-run -o json`)).output)
        expect(leftOut).toMatchObject(Array(3).fill({ message: expect.stringContaining('etcdSecretRef') }))
        return true
      })
      await setSecret({ name: 'prod-etcd' })
      await guest.configure()

      let writes = 0
      const stopWriting = repeat(200, async () => {
        const voters = await etcd.voters()
        expect(voters.filter(({ runs }) => runs).length).toBeGreaterThanOrEqual(3)
        const key = `key-${++writes}`
        // etcd drops proposals while it hands over leadership, so a client repeats them.
        await eventually(`${key} is written`, PATIENCE_MS, () => etcd.put(key).then(() => true))
      })
      try {
        expect(await guest.cli(`${rotate} --no-wait`)).toMatchObject({ code: 0 })
        await eventually('the operator was killed', PATIENCE_MS, async () => restarted !== undefined)
        await restarted
        expect(await guest.cli('node status prod --follow')).toMatchObject({ code: 0 })
      } finally {
        say(`${history.join(', ')}; ${writes} writes`)
        await stopWriting()
      }
      expect(history).toEqual(old.flatMap(() => ['join 3/3', 'terminate 3/3']))
      expect(await etcd.countKeys()).toBe(writes)
      const ids = (await instanceIds()).sort()
      expect(ids.filter((id) => !old.includes(id))).toHaveLength(3)
      expect((await etcd.voters()).map(({ name }) => name).sort()).toEqual(ids.map((id) => `member-${id}`))
      expect((await guest.nodes()).map(({ metadata }) => metadata.name).sort()).toEqual(ids.map((id) => `node-${id}`))
    })

    test('a group of type etcd has no Nodes; only the member of the given instance leaves, also after the instance', async () => {
      const { ids, etcd, ports } = await startGroup(testCleanup(), 'external')
      const client = createMemoryKube()
      const data = Object.fromEntries(Object.entries(secret).map(([key, pem]) => [key, btoa(pem)]))
      await client.create(SECRETS, { metadata: { name: 'etcd', namespace: 'n' }, data })
      const provider = createAwsProvider({ client, clock: systemClock }) as Required<Provider>
      const awsAutoScaling = {
        region: REGION,
        endpoint: aws.url,
        groupNames: { etcd: 'external' },
        etcdSecretRef: { name: 'etcd' },
        ...ports,
      }
      const cluster = (): ClusterTarget => ({
        namespace: 'n',
        name: 'external',
        uid: 'external',
        config: { type: 'awsAutoScaling', awsAutoScaling },
        groupTypes: { etcd: 'etcd' },
      })
      const members = async () =>
        Object.fromEntries(
          (await provider.etcdHealth(cluster())).members.map((one) => [one.machineId ?? one.name, one.healthy]),
        )
      const remove = (id: string, name: string) =>
        eventually(`${name} has left`, PATIENCE_MS, () =>
          provider.removeEtcdMember(cluster(), id, name).then(() => true),
        )
      const expectMembers = (expected: object) => expect.poll(members, { timeout: PATIENCE_MS }).toEqual(expected)
      const [a, b, c] = ids as [string, string, string]
      expect(await provider.listMachines(cluster())).toMatchObject(Array(3).fill({ type: 'etcd' }))
      await expectMembers({ [a]: true, [b]: true, [c]: true })

      // A name alone never removes the member of another instance: names are reused together with addresses.
      await remove('i-0', `member-${a}`)
      await aws.setFull('external', true)
      await aws.autoScaling.terminateInstanceInAutoScalingGroup({ InstanceId: a, ShouldDecrementDesiredCapacity: true })
      await etcd.kill(`member-${a}`)
      await expectMembers({ [`member-${a}`]: false, [b]: true, [c]: true })
      for (let round = 0; round < 2; round += 1) await remove(a, `member-${a}`)
      await expectMembers({ [b]: true, [c]: true })
    })
  },
)
