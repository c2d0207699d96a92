/** Notifications of real rollouts, at receivers on loopback. */
import { readFileSync } from 'node:fs'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { parse } from 'yaml'
import { CONFIG_MAPS, SECRETS } from '../../../src/api/builtin/core.ts'
import { MANAGED_CLUSTERS } from '../../../src/api/v1alpha1/resources.ts'
import { getOutboxMap, parseOutbox } from '../../../src/controllers/notifications/outbox-store.ts'
import { refOf } from '../../../src/kube/client/request-path.ts'
import { signatureHeaders } from '../../../src/net/webhook-signature.ts'
import { CLOUD_ANNOTATIONS } from '../../../src/providers/simulated/script.ts'
import { type ScriptedServer, startScriptedServer } from '../../support/fakes/scripted-server.ts'
import { SkippingClock } from '../../support/fakes/skipping-clock.ts'
import { NAMESPACE, type NodesOperator, type NodesWorld, startNodesWorld } from '../../support/harness/nodes-world.ts'
import { ROOT } from '../../support/run.ts'

const ROUTING_KEY = 'r'.repeat(32)
const SIGNING_KEY = Buffer.alloc(32, 7).toString('base64')
const SLACK_PATH = '/services/slack-credential'
const GUIDE = readFileSync(`${ROOT}/docs/reference/notifications.md`, 'utf8')
const example = (language: string) => parse(GUIDE.split(`\`\`\`${language}\n`)[1]!.split('```')[0]!)

let world: NodesWorld
let operator: NodesOperator
let server: ScriptedServer
const bodiesAt = (at: string) => server.requests.filter(({ path }) => path === at).map(({ body }) => JSON.parse(body))
const outbox = async () =>
  parseOutbox(await getOutboxMap(world.client, { ...(await world.cluster()).metadata, namespace: NAMESPACE }))
const delivered = (name: string, lastEvent: string) =>
  world.until(`${lastEvent} of ${name} is delivered`, async () => {
    const now = await outbox()
    return now?.pending.length === 0 && now.seen.some((one) => one.name === name && one.lastEvent === lastEvent)
  })
const roll = (name: string) => world.begin(name, { selector: { names: ['worker-1'] } })

beforeAll(async () => {
  server = await startScriptedServer((_, response) => response.end())
  world = await startNodesWorld()
  const values = {
    url: `${server.url}${SLACK_PATH}\r\n`,
    routingKey: `${ROUTING_KEY}\n`,
    secret: `whsec_${SIGNING_KEY}`,
  }
  const data = Object.fromEntries(Object.entries(values).map(([key, value]) => [key, btoa(value)]))
  const ref = { name: 'receivers' }
  await world.client.create(SECRETS, { metadata: { ...ref, namespace: NAMESPACE }, data })
  await world.patchCluster({
    notifications: [
      { name: 'hook', type: 'webhook', url: `${server.url}/hook`, signingSecretRef: ref },
      { name: 'team', type: 'slack', urlSecretRef: ref, events: ['Frozen', 'Succeeded'] },
      { name: 'on-call', type: 'pagerDuty', url: `${server.url}/v2/enqueue`, routingKeySecretRef: ref },
    ],
  })
  operator = await world.startOperator()
  await world.settled()
  await world.want('workers', { offering: 'large' })
})
afterAll(async () => {
  await world[Symbol.asyncDispose]()
  await server.close()
})

test('a failure pages once, and the webhook is signed and shaped as documented', async () => {
  await world.script({ [CLOUD_ANNOTATIONS.refuseStop]: 'worker-1' })
  await roll('fails')
  await delivered('fails', 'Failed')
  await world.ended('fails')
  await world.script({ [CLOUD_ANNOTATIONS.refuseStop]: null })
  expect(bodiesAt('/v2/enqueue')).toMatchObject([
    {
      routing_key: ROUTING_KEY,
      event_action: 'trigger',
      payload: { severity: 'error', summary: expect.stringContaining('protected against stopping') },
    },
  ])
  expect(bodiesAt(SLACK_PATH)).toEqual([])
  expect(bodiesAt('/hook').map(({ event }) => event)).toEqual(['Started', 'Failed'])
  const { headers, body } = server.requests.find(({ path }) => path === '/hook')!
  expect(headers).toMatchObject(
    signatureHeaders([SIGNING_KEY], JSON.parse(body).id, Number(headers['webhook-timestamp']) * 1000, body),
  )
  expect(Object.keys(JSON.parse(body)).sort()).toEqual(Object.keys(example('json')).sort())
})

test('a failing receiver delays nothing, and gets its events in order from the next operator', async () => {
  const [alert] = bodiesAt('/v2/enqueue')
  server.requests.length = 0
  server.answer(({ path }, response) =>
    response.writeHead(path === SLACK_PATH ? 503 : 200, { 'retry-after': '600' }).end(path),
  )
  await world.patchCluster({ policy: { freeze: { reason: 'ask <!channel> & wait' } } })
  await roll('works')
  await world.until('the freeze is reported', async () => bodiesAt('/hook').length === 2)
  await world.patchCluster({ policy: { freeze: null } })
  await world.ended('works')
  await world.until(
    'only Slack is behind',
    async () => bodiesAt('/hook').length === 4 && (await outbox())?.pending.length === 2,
  )
  await operator.stop()
  expect(world.log.join('\n')).toContain('Frozen of works to team will be retried: the receiver answered HTTP 503')
  const visible = JSON.stringify([
    world.log,
    await world.client.list(CONFIG_MAPS),
    bodiesAt('/hook'),
    bodiesAt(SLACK_PATH),
  ])
  for (const secret of [SLACK_PATH, ROUTING_KEY, SIGNING_KEY]) expect(visible).not.toContain(secret)

  server.answer((_, response) => response.end())
  const clock = new SkippingClock()
  clock.skip(600_000)
  operator = await world.startOperator(undefined, { clock })
  await delivered('works', 'Succeeded')
  const frozen = expect.stringContaining('ask &lt;!channel&gt; &amp; wait')
  expect(bodiesAt(SLACK_PATH).map(({ text }) => text)).toEqual([frozen, frozen, expect.stringContaining('succeeded')])
  expect(bodiesAt('/hook').map(({ event }) => event)).toEqual(['Started', 'Frozen', 'Resumed', 'Succeeded'])
  const resolve = { routing_key: ROUTING_KEY, event_action: 'resolve', dedup_key: alert.dedup_key }
  // The resume resolved nothing: the node that had failed was still out of date then.
  expect(bodiesAt('/v2/enqueue')).toEqual([resolve])
})

test('a Secret that holds something else is named, and not sent', async () => {
  server.requests.length = 0
  const routingKeySecretRef = { name: 'receivers', key: 'secret' }
  await world.patchCluster({
    notifications: [{ name: 'wrong', type: 'pagerDuty', url: server.url, routingKeySecretRef }],
  })
  await roll('again')
  await world.until('the warning', async () =>
    world.log.join().includes('key secret of Secret receivers must hold a 32-character'),
  )
  expect(server.requests).toEqual([])
  await world.patchCluster({ notifications: null })
  await world.until('the outbox is emptied', async () => (await outbox()) === undefined)
})

test("the guide's receivers are accepted, and incomplete ones are refused", async () => {
  await operator.stop()
  const ref = refOf(await world.cluster())
  const stored = await world.client.patch(MANAGED_CLUSTERS, ref, { type: 'merge', body: example('yaml') })
  expect(stored).toMatchObject(example('yaml'))
  for (const type of ['webhook', 'slack', 'pagerDuty'])
    await expect(world.patchCluster({ notifications: [{ name: 'x', type }] })).rejects.toThrow(`type ${type} needs`)
})
