/** Where calls may lead. The network is a stand-in that records each attempt to connect, and opens nothing. */
import { Duplex } from 'node:stream'
import { describe, expect, it } from 'vitest'
import { Entry } from '../../store/entry.ts'
import type { ClientConfig, WebhookOptions } from './access.ts'
import { WebhookClient } from './client.ts'

const SERVICES: Readonly<Record<string, object>> = {
  'default/pods': { type: 'ClusterIP', ports: [{ port: 443 }] },
  'default/outside': { type: 'ExternalName', externalName: 'hook.example' },
}
const store = {
  get: (_resource: string, key: string) => SERVICES[key] && new Entry(key, 1, JSON.stringify({ spec: SERVICES[key] })),
}

/** Each lookup gets the next list of addresses. */
async function attempt(config: ClientConfig, options: WebhookOptions, ...answers: string[][]) {
  const connected: string[] = []
  const looked: string[] = []
  const client = new WebhookClient(
    store,
    { options, closed: new AbortController().signal },
    {
      lookup(host) {
        looked.push(host)
        return Promise.resolve(answers.shift() ?? [])
      },
      connect({ host, port, servername }) {
        connected.push(`${host} ${port} ${servername}`.trim())
        const socket = new Duplex({ read: () => undefined, write: () => undefined })
        setImmediate(() => socket.destroy(Object.assign(new Error('refused'), { code: 'ECONNREFUSED' })))
        return socket
      },
    },
  )
  const error = await client.post(config, {}, 30).catch((failure: unknown) => failure)
  return { connected, looked, error }
}

const EVERYTHING = ['0.0.0.0/0', '::/0']
const service = (name: string) => ({ service: { namespace: 'default', name } })

describe('a URL', () => {
  it('leads nowhere by default, and its name is not even looked up', async () => {
    expect(await attempt({ url: 'https://hook.example/' }, { advice: 'ask' }, ['192.0.2.1'])).toMatchObject({
      connected: [],
      looked: [],
      error: { code: 'Forbidden', message: expect.stringMatching(/not allowed to call hook.example; ask$/) },
    })
  })

  it.each([
    ['192.0.2.7', ['192.0.2.0/24'], '192.0.2.7'],
    ['192.0.2.7', ['192.0.2.7'], '192.0.2.7'],
    ['[2001:db8::1]', ['2001:db8::/32'], '2001:db8::1'],
    ['127.0.0.1', ['127.0.0.0/8'], '127.0.0.1'],
    ['[::1]', ['::1'], '::1'],
    ['0x7f.1', ['127.0.0.1'], '127.0.0.1'],
  ])('leads to %s if %j is allowed', async (host, allow, address) => {
    expect((await attempt({ url: `https://${host}:8443/` }, { allow })).connected).toEqual([`${address} 8443`])
  })

  it.each([
    ['192.0.3.7', ['192.0.2.0/24']],
    ['192.0.2.7', ['::/0']],
    ['[::ffff:192.0.2.7]', ['::/0']],
    ['192.0.2.7', ['127.0.0.0/8', '::1']],
    ['127.0.0.1', ['64.0.0.0/2']],
    ...[
      '127.0.0.1',
      '2130706433',
      '0.0.0.0',
      '[::]',
      '[::1]',
      '[::ffff:127.0.0.1]',
      '169.254.169.254',
      '[fe80::1]',
      '[fd00:ec2::254]',
      '[64:ff9b::a9fe:a9fe]',
    ].map((host): [string, string[]] => [host, EVERYTHING]),
  ])('does not lead to %s if %j is allowed', async (host, allow) => {
    expect(await attempt({ url: `https://${host}/` }, { allow })).toMatchObject({
      connected: [],
      error: { code: 'Forbidden' },
    })
  })

  it('leads only to the allowed addresses of one lookup, and keeps its name for TLS', async () => {
    const first = ['127.0.0.1', '192.0.2.1', '198.51.100.1', '192.0.2.2']
    expect(
      await attempt({ url: 'https://hook.example/' }, { allow: ['192.0.2.0/24'] }, first, ['127.0.0.1']),
    ).toMatchObject({
      looked: ['hook.example'],
      connected: ['192.0.2.1 443 hook.example', '192.0.2.2 443 hook.example'],
      error: { code: 'Unreached' },
    })
  })
})

describe('a Service', () => {
  it('leads to where its pods answer, although no address is allowed', async () => {
    const { connected } = await attempt(service('pods'), { reachService: () => ({ host: '192.0.2.9', port: 9443 }) })
    expect(connected).toEqual(['192.0.2.9 9443 pods.default.svc'])
  })

  it.each(['127.0.0.1', '169.254.169.254'])('does not lead to %s', async (host) => {
    const options = { reachService: () => ({ host, port: 443 }) }
    expect(await attempt(service('pods'), options)).toMatchObject({ connected: [], error: { code: 'Forbidden' } })
  })

  it('of type ExternalName is guarded like a URL', async () => {
    const options = { allow: ['192.0.2.0/24'], reachService: () => ({ host: '192.0.2.9', port: 443 }) }
    expect((await attempt(service('outside'), options, ['198.51.100.1'])).connected).toEqual([])
    expect((await attempt(service('outside'), options, ['192.0.2.1'])).connected).toEqual([
      '192.0.2.1 443 outside.default.svc',
    ])
  })
})
