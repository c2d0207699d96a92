// A user's program. It prints what becomes of a Deployment, and must then end by itself.
import { once } from 'node:events'
import { request } from 'node:https'
import { argv, stderr, stdout } from 'node:process'
import { json } from 'node:stream/consumers'
import { setTimeout as pause } from 'node:timers/promises'
import { createPki, startControlPlane } from 'kobe/control-plane'

const { caCert: ca, servingCert: cert, servingKey: key } = await createPki({ hosts: [] })
const server = await startControlPlane({
  storage: { type: 'memory' },
  tls: { cert, key },
  clientCa: ca,
  tokens: [{ token: 'mine', user: 'ada', groups: ['system:masters'] }],
  onError: (error) => stderr.write(`${error}\n`),
  ...JSON.parse(argv[2]),
})

async function call(method, path, body) {
  const sent = request(server.url + path, { method, ca, headers: { authorization: 'Bearer mine' } })
  return json((await once(sent.end(JSON.stringify(body)), 'response'))[0])
}

const deployments = '/apis/apps/v1/namespaces/default/deployments'
const labels = { app: 'web' }
const template = { metadata: { labels }, spec: { containers: [{ name: 'web', image: 'web' }] } }
await call('POST', deployments, { metadata: { name: 'web' }, spec: { selector: { matchLabels: labels }, template } })
const nodes = (await call('GET', '/api/v1/nodes')).items.length
const ready = async () => (await call('GET', `${deployments}/web`)).status.readyReplicas ?? 0
while (nodes > 0 && (await ready()) === 0) await pause(50)
stdout.write(`${nodes} nodes, ${await ready()} ready`)
await server.close()
