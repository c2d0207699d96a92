/**
 * Three control nodes are replaced over real etcd processes; their kubelets are simulated. The webhook does whatever it is told,
 * so only Kobe protects the quorum.
 */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { createKeyedQueue } from '../../../src/base/keyed-queue.ts'
import type { WebhookRequest, WireMachine } from '../../../src/providers/webhook/protocol.ts'
import { sendJson, startScriptedServer } from '../../support/fakes/scripted-server.ts'
import { type EtcdCluster, startEtcdCluster } from '../../support/harness/real-nodes/etcd-cluster.ts'
import { repeat } from '../../support/harness/real-nodes/machines.ts'
import { type SimulatedGuest, startSimulatedGuest } from '../../support/harness/simulated-guest.ts'
import { newWebhookSecret } from '../../support/harness/webhook/reference-server.ts'
import { needs } from '../../support/needs.ts'
import { eventually } from '../../support/run.ts'
import { say } from '../../support/say.ts'

const labels = { 'node-role.kubernetes.io/control-plane': '' }

describe.runIf(needs('kubectl', 'kubernetes'))('control nodes over real etcd', { timeout: 400_000 }, () => {
  const cleanup = new AsyncDisposableStack()
  const machines = new Map<string, WireMachine>()
  /** Every change of a process or of the membership, with the healthy and all voters after it. */
  const history: string[] = []
  /** Writes do not overlap a change: etcd drops proposals while it hands over leadership. */
  const turns = createKeyedQueue()
  let healthRequests = 0
  let writes = 0
  let etcd: EtcdCluster
  let guest: SimulatedGuest

  const change = (step: string, effect: () => Promise<void>) =>
    turns.run('etcd', async () => {
      await effect()
      const voters = (await etcd.members()).filter(({ voter }) => voter)
      history.push(`${step} ${voters.filter(({ healthy }) => healthy).length}/${voters.length}`)
    })

  /** The Node is Ready while its member is still a learner, and Kobe gets to see that. */
  async function provision(machine: WireMachine): Promise<void> {
    await change('learner', () => etcd.addLearner(machine.name))
    await guest.addNode({ name: machine.name, labels })
    machine.state = 'Running'
    const seen = healthRequests
    await eventually('Kobe has looked at the learner', 120_000, async () => healthRequests >= seen + 2)
    await change('promote', () => etcd.promote(machine.name))
  }

  async function answer(request: WebhookRequest): Promise<object> {
    switch (request.action) {
      case 'health':
        healthRequests += 1
        return {
          etcd: (await etcd.members()).map((one) => ({ ...one, machineId: one.name })),
          apiServers: [...machines.keys()],
        }
      case 'create': {
        const { name, group, settings } = request.machine
        if (machines.has(name)) return { machine: machines.get(name) }
        const machine: WireMachine = {
          id: name,
          name,
          group,
          type: 'control',
          state: 'Creating',
          settings: { image: settings.image! },
        }
        machines.set(name, machine)
        provision(machine).catch((error: Error) => history.push(`${error} ${error.cause}`))
        return { machine }
      }
      case 'removeEtcdMember':
        if ((await etcd.members()).some(({ name }) => name === request.machineId))
          await change('remove', () => etcd.remove(request.machineId))
        return {}
      case 'terminate':
        if (machines.delete(request.machineId)) await change('terminate', () => etcd.kill(request.machineId))
        return { code: 'NotFound' }
      case 'validate':
        return { problems: [] }
      default:
        return { machines: [...machines.values()] }
    }
  }

  beforeAll(async () => {
    const names = ['control-1', 'control-2', 'control-3']
    etcd = await startEtcdCluster(cleanup, names)
    const webhook = cleanup.use(
      await startScriptedServer(async ({ body }, response) => {
        const result = await answer(JSON.parse(body)).catch((error) => ({ code: 'Transient', message: String(error) }))
        sendJson(response, 'code' in result ? 500 : 200, result)
      }),
    )
    guest = await startSimulatedGuest(cleanup)
    for (const name of names) {
      machines.set(name, { id: name, name, type: 'control', state: 'Running', settings: { image: 'v1' } })
      await guest.addNode({ name, labels })
    }
    writeFileSync(join(guest.kobe.dir, 'secret'), newWebhookSecret())
    await guest.cli(
      `cluster create prod --kubeconfig prod.yaml --provider webhook --webhook-url ${webhook.url} --webhook-secret-file secret`,
    )
    await guest.configure({ provider: { webhook: { allowTerminate: true, controlPlaneHealth: 'Webhook' } } })
  }, 180_000)
  afterAll(() => cleanup.disposeAsync())

  test('a provider that cannot remove members replaces none of them', async () => {
    const { code, output } = await guest.cli('node rotate prod --image v2')
    expect(output).toContain('cannot remove etcd members')
    expect(code).not.toBe(0)
    expect(history).toEqual([])
  })

  test.each([
    { image: 'v2', surge: 1, steps: ['learner 3/3', 'promote 4/4', 'remove 3/3', 'terminate 3/3'] },
    { image: 'v3', surge: 0, steps: ['remove 2/2', 'terminate 2/2', 'learner 2/2', 'promote 3/3'] },
  ])(
    'maxSurge $surge: no voter is ever down and no write is lost, also across a kill -9',
    async ({ image, surge, steps }) => {
      await guest.configure({ provider: { webhook: { etcdMembership: true } } })
      history.length = 0
      const old = [...machines.keys()]
      const stopWriting = repeat(20, () => turns.run('etcd', () => etcd.put(`key-${++writes}`)))
      try {
        expect((await guest.cli(`node rotate prod --image ${image} --max-surge ${surge} --no-wait`)).code).toBe(0)
        await eventually('a member has left', 120_000, async () => history.join().includes('remove'))
        await guest.killAndRestartOperator()
        expect((await guest.cli('node status prod --follow')).code).toBe(0)
      } finally {
        say(`${history.join(', ')}; ${writes} writes`)
        await stopWriting()
      }
      expect(history).toEqual([...steps, ...steps, ...steps])
      expect(await etcd.countKeys()).toBe(writes)
      const names = [...machines.keys()].sort()
      expect(names.filter((name) => old.includes(name))).toEqual([])
      expect((await etcd.members()).map(({ name }) => name).sort()).toEqual(names)
      expect((await guest.nodes()).map(({ metadata }) => metadata.name).sort()).toEqual(names)
    },
  )
})
