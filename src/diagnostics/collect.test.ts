import { describe, expect, it } from 'vitest'
import { NODE_API, NODE_API_GROUP } from '../api/node-api.ts'
import { KubeError } from '../kube/errors.ts'
import { type CollectOptions, collect } from './collect.ts'
import { redact } from './redact.ts'

const OPTIONS: CollectOptions = { logLines: 10, maxBytes: 1_000_000, deadline: new AbortController().signal }
const pod = {
  metadata: {
    name: 'web',
    namespace: 'shop',
    managedFields: [{ manager: 'kubectl' }],
    annotations: { 'kubectl.kubernetes.io/last-applied-configuration': '{"password":"hunter2"}', team: 'a' },
  },
  spec: {
    initContainers: [{ name: 'prepare' }],
    containers: [
      {
        name: 'app',
        env: [
          { name: 'DB_PASSWORD', value: 'hunter2' },
          { name: 'HOST', valueFrom: {} },
        ],
      },
    ],
  },
}

/** Answers by path without the query; others are empty lists. A function gets the query. */
function guest(answers: Record<string, unknown>) {
  const asked: string[] = []
  const read = async (path: string) => {
    asked.push(path)
    const { pathname, searchParams } = new URL(path, 'https://guest')
    const given = answers[pathname]
    const answer = typeof given === 'function' ? given(searchParams) : given
    return answer instanceof KubeError ? { failure: answer.code } : { body: answer ?? { items: [] } }
  }
  return Object.assign(read, { asked })
}

const CUT_MARK =
  '[earlier lines are left out; to get them, run `kubectl logs --namespace shop web --container app` before the lease ends]\n'
const TOO_LARGE = new KubeError('TooLarge', 'too large')

/** Serves a list in pages, as an API server does. A page of more than `mostItems` exceeds the client's limit. */
const paged =
  (all: readonly object[], mostItems = Number.POSITIVE_INFINITY) =>
  (query: URLSearchParams) => {
    const from = Number(query.get('continue'))
    const to = from + Number(query.get('limit'))
    const items = all.slice(from, to)
    return items.length > mostItems ? TOO_LARGE : { items, metadata: to < all.length ? { continue: `${to}` } : {} }
  }
const events = (all: readonly { type: string; message?: string }[]) => (query: URLSearchParams) =>
  paged(all.filter(({ type }) => (type === 'Warning') === (query.get('fieldSelector') === 'type=Warning')))(query)

/** Like a kubelet, this goes back `tailLines` and then sends the first `limitBytes`. */
const logOf = (lines: readonly string[]) => (query: URLSearchParams) => {
  const tail = lines.slice(-Number(query.get('tailLines'))).join('\n')
  const text = tail.slice(0, Number(query.get('limitBytes') ?? tail.length))
  return text.length > 4 << 20 ? TOO_LARGE : text
}

describe('collect', () => {
  it('collects events, resources and the end of every log, and never reads Secrets or ConfigMaps', async () => {
    const cluster = guest({
      '/api/v1/pods': { items: [pod] },
      '/api/v1/events': events([{ type: 'Warning', message: 'failed' }]),
      '/api/v1/namespaces/shop/pods/web/log': 'last words\n',
    })
    const { resources, logs, omitted } = await collect(cluster, OPTIONS)
    expect(resources['events']).toMatchObject([{ message: 'failed' }])
    expect(logs).toEqual([
      { namespace: 'shop', pod: 'web', container: 'prepare', text: 'last words\n' },
      { namespace: 'shop', pod: 'web', container: 'app', text: 'last words\n' },
    ])
    expect(cluster.asked.some((path) => path.includes('tailLines=11'))).toBe(true)
    expect(cluster.asked.filter((path) => /secrets|configmaps/.test(path))).toEqual([])
    expect(JSON.stringify(resources)).not.toContain('hunter2')
    expect(omitted).toEqual([])
  })

  it('lists what cannot be read, and continues', async () => {
    const cluster = guest({
      '/api/v1/pods': { items: [pod] },
      '/apis/batch/v1/jobs': new KubeError('NotFound', 'no such path'),
      '/api/v1/namespaces/shop/pods/web/log': new KubeError('ServerError', 'no kubelet'),
    })
    const { omitted, resources } = await collect(cluster, OPTIONS)
    expect(omitted).toEqual([
      'jobs: NotFound',
      'log of shop/web/prepare: ServerError',
      'log of shop/web/app: ServerError',
    ])
    expect(Object.keys(resources)).toContain('persistentvolumeclaims')
  })

  it('reads each custom kind once and without credentials, goes on past one that hangs, and names the other kinds', async () => {
    const kinds = (...names: string[]) => ({ resources: names.map((name) => ({ name, verbs: ['list'] })) })
    const spec = { size: 2, db: { adminPassword: 'hunter2', url: 'pg://me:hunter2@db' }, secretName: 'tls' }
    const cluster = guest({
      '/api/v1': kinds('pods', 'secrets'),
      '/apis': { groups: [{ name: 'a.io', versions: [{ groupVersion: 'a.io/v2' }, { groupVersion: 'a.io/v1' }] }] },
      '/apis/a.io/v2': kinds('hangs', 'widgets'),
      '/apis/a.io/v1': kinds('widgets', 'clustersecrets'),
      '/apis/a.io/v2/hangs': new KubeError('Unreachable', 'timeout'),
      '/apis/a.io/v2/widgets': { items: [{ spec }] },
      '/apis/a.io/v1/clustersecrets': {
        items: [{ kind: 'ClusterSecret', spec: { a: 'hunter2' }, status: { phase: 'New' } }],
      },
    })
    const collected = await collect(cluster, OPTIONS)
    expect(collected).toMatchObject({
      resources: {
        'widgets.a.io': [{ spec: { size: 2, secretName: 'tls' } }],
        'clustersecrets.a.io': [{ status: { phase: 'New' } }],
      },
      omitted: ['hangs.a.io: Unreachable'],
      skipped: ['secrets'],
    })
    expect(JSON.stringify(collected)).not.toContain('hunter2')
  })

  it('keeps the warnings among too many Events', async () => {
    const cluster = guest({ '/api/v1/events': events([...Array(600).fill({ type: 'Normal' }), { type: 'Warning' }]) })
    const { resources, omitted } = await collect(cluster, OPTIONS)
    expect(resources['events']).toHaveLength(501)
    expect(resources['events']?.[0]).toMatchObject({ type: 'Warning' })
    expect(omitted).toEqual(['events: only the first 500'])
  })

  it.each([200, 16_000])(
    'keeps the end of a log of 1,000 lines of %i bytes, and says that it was cut',
    async (bytes) => {
      const lines = [...Array(999).fill('x'.repeat(bytes)), 'fatal: no route to postgres://u:hunter2@db']
      const cluster = guest({ '/api/v1/pods': { items: [pod] }, '/api/v1/namespaces/shop/pods/web/log': logOf(lines) })
      const { logs, omitted } = await collect(cluster, { ...OPTIONS, logLines: 1000 })
      expect(logs[1]?.text.slice(0, -64 * 1024)).toBe(CUT_MARK)
      expect(logs[1]?.text).toMatch(/fatal: no route to postgres:\/\/\(left out\)@db$/)
      expect(omitted).toContain('log of shop/web/app: only the last 64 KiB')
    },
  )

  it.each([
    [10, ''],
    [11, CUT_MARK],
    [500, CUT_MARK],
  ])('marks a log of %i lines only if it exceeds the limit of 10', async (length, mark) => {
    const lines = Array.from({ length }, (_, at) => `line ${at}\n`)
    const log = (query: URLSearchParams) => lines.slice(-Number(query.get('tailLines'))).join('')
    const cluster = guest({ '/api/v1/pods': { items: [pod] }, '/api/v1/namespaces/shop/pods/web/log': log })
    const { logs, omitted } = await collect(cluster, OPTIONS)
    expect(logs[1]?.text).toBe(mark + lines.slice(-10).join(''))
    expect(omitted).toEqual([])
  })

  it("marks the log of a node's program that exceeds the line limit", async () => {
    const cluster = guest({
      '/apis': { groups: [{ name: NODE_API_GROUP }] },
      [NODE_API.logs]: [10, 11].map((count) => ({ node: 'one', program: 'etcd', text: 'line\n'.repeat(count) })),
    })
    const { logs } = await collect(cluster, OPTIONS)
    const kept = 'line\n'.repeat(10)
    expect(logs.map(({ text }) => text)).toEqual([kept, `[earlier lines are left out]\n${kept}`])
  })

  it('reads large objects in smaller pages, and no more of them than fit', async () => {
    const large = Array(80).fill({ metadata: {}, spec: 'x'.repeat(200_000) })
    const cluster = guest({
      '/api/v1/nodes': paged(large, 3),
      '/api/v1/services': paged(large, 0),
      '/api/v1/pods': paged([pod]),
    })
    const { resources, omitted } = await collect(cluster, OPTIONS)
    expect([resources['nodes']?.length, resources['pods']?.length]).toEqual([2, 1])
    expect(cluster.asked.filter((path) => path.includes('nodes')).map((path) => /limit=(\d+)/.exec(path)?.[1])).toEqual(
      ['10', '1', '10', '1', '10', '1'],
    )
    expect(omitted).toEqual(['nodes: the bundle has reached 500000 bytes', 'services: the response is too large'])
  })

  it('goes on after an object that is nested too deeply', async () => {
    const deep = JSON.parse(`{"spec":${'['.repeat(50_000)}${']'.repeat(50_000)}}`)
    const { resources, omitted } = await collect(guest({ '/api/v1/pods': { items: [deep, pod] } }), OPTIONS)
    expect([resources['pods']?.length, omitted]).toEqual([1, ['pods: an object is nested too deeply']])
  })

  it('stops after two requests to an unreachable cluster', async () => {
    const refused = new KubeError('Unreachable', 'refused')
    const cluster = guest({ '/api/v1/events': refused, '/version': refused })
    const { omitted } = await collect(cluster, OPTIONS)
    expect(cluster.asked).toHaveLength(2)
    expect(omitted).toContain('pods: the cluster does not answer')
  })

  it('stops at its time or size limit, and reports that', async () => {
    const none = await collect(guest({}), { ...OPTIONS, deadline: AbortSignal.abort() })
    expect(none.omitted).toContain('events: the time was over')
    const many = {
      items: Array.from({ length: 50 }, (_, n) => ({ metadata: { name: `e${n}` }, message: 'x'.repeat(100) })),
    }
    const bounded = await collect(guest({ '/api/v1/nodes': many }), { ...OPTIONS, maxBytes: 1000 })
    expect(Buffer.byteLength(JSON.stringify(bounded.resources['nodes']))).toBeLessThan(550)
    expect(bounded.omitted).toEqual(['nodes: the bundle has reached 500 bytes'])
  })
})

describe('redact', () => {
  it('leaves out literal values of the environment, the applied manifest and bookkeeping, and nothing else', () => {
    const template = { metadata: { name: 'd' }, spec: { template: { spec: pod.spec }, env: 'prod' } }
    expect(redact(pod)).toEqual({
      metadata: { name: 'web', namespace: 'shop', annotations: { team: 'a' } },
      spec: {
        initContainers: [{ name: 'prepare' }],
        containers: [
          {
            name: 'app',
            env: [
              { name: 'DB_PASSWORD', value: '(left out)' },
              { name: 'HOST', valueFrom: {} },
            ],
          },
        ],
      },
    })
    expect(JSON.stringify(redact(template))).toContain('"env":"prod"')
    expect(JSON.stringify(redact(template))).not.toContain('hunter2')
  })

  it('leaves out arguments and the headers of probes, and keeps the program', () => {
    const container = {
      command: ['sh', '-c', 'login hunter2'],
      args: ['--password=hunter2'],
      livenessProbe: { httpGet: { httpHeaders: [{ name: 'Authorization', value: 'hunter2' }] } },
      lifecycle: { preStop: { exec: { command: ['logout hunter2'] } } },
    }
    const withSecrets = { metadata: {}, spec: { containers: [container] } }
    const text = JSON.stringify(redact(withSecrets))
    expect(text).not.toContain('hunter2')
    expect(text).toMatch(/"command":\["sh",.*"name":"Authorization"/)
  })
})
