import { describe, expect, it } from 'vitest'
import { KubeError } from '../kube/errors.ts'
import { type CollectOptions, collect } from './collect.ts'
import { redact } from './redact.ts'

const OPTIONS: CollectOptions = { logLines: 10, maxBytes: 1_000_000, hasTime: () => true }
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

/** Answers by path without the query; others are empty lists. */
function guest(answers: Record<string, unknown>) {
  const asked: string[] = []
  const read = async (path: string) => {
    asked.push(path)
    const answer = answers[path] ?? answers[path.split('?')[0] ?? '']
    return answer instanceof KubeError ? { failure: answer.code } : { body: answer ?? { items: [] } }
  }
  return Object.assign(read, { asked })
}

describe('collect', () => {
  it('collects events, resources and the end of every log, and never reads Secrets or ConfigMaps', async () => {
    const cluster = guest({
      '/api/v1/pods': { items: [pod] },
      '/api/v1/events': { items: [{ metadata: { name: 'e' }, message: 'failed' }] },
      '/api/v1/namespaces/shop/pods/web/log': 'last words\n',
    })
    const { resources, logs, omitted } = await collect(cluster, OPTIONS)
    expect(resources['events']).toMatchObject([{ message: 'failed' }])
    expect(logs).toEqual([
      { namespace: 'shop', pod: 'web', container: 'prepare', text: 'last words\n' },
      { namespace: 'shop', pod: 'web', container: 'app', text: 'last words\n' },
    ])
    expect(cluster.asked.some((path) => path.includes('tailLines=10'))).toBe(true)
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
    const [normal, warning] = ['a', 'b'].map((uid) => ({ metadata: { uid } }))
    const cluster = guest({
      '/api/v1/events': { items: [normal], metadata: { continue: 'x' } },
      '/api/v1/events?limit=500&fieldSelector=type%3DWarning': { items: [warning] },
    })
    expect((await collect(cluster, OPTIONS)).resources['events']).toMatchObject([warning, normal])
  })

  it('stops after two requests to an unreachable cluster', async () => {
    const refused = new KubeError('Unreachable', 'refused')
    const cluster = guest({ '/api/v1/events': refused, '/version': refused })
    const { omitted } = await collect(cluster, OPTIONS)
    expect(cluster.asked).toHaveLength(2)
    expect(omitted).toContain('pods: the cluster does not answer')
  })

  it('stops at its time or size limit, and reports that', async () => {
    const none = await collect(guest({}), { ...OPTIONS, hasTime: () => false })
    expect(none.omitted).toContain('events: the time was over')
    const many = {
      items: Array.from({ length: 50 }, (_, n) => ({ metadata: { name: `e${n}` }, message: 'x'.repeat(100) })),
    }
    const bounded = await collect(guest({ '/api/v1/events': many }), { ...OPTIONS, maxBytes: 1000 })
    expect(Buffer.byteLength(JSON.stringify(bounded.resources['events']))).toBeLessThan(1100)
    expect(bounded.omitted).toEqual(['events: the bundle has reached 1000 bytes'])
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
