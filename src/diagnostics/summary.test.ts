import { expect, test } from 'vitest'
import { summarize } from './summary.ts'

const metadata = { namespace: 'shop', name: 'a' }
const notReady = [{ type: 'Ready', status: 'False', reason: 'NoDisk', message: 'two\nlines' }]

test.each([
  ['widgets.io', { status: { phase: 'Stuck' } }, 'Stuck'],
  ['widgets.io', { status: { phase: 'Running', conditions: notReady } }, 'Ready=False: NoDisk: two lines'],
  ['widgets.io', { status: { phase: 'Humming', conditions: [{ type: 'Ready', status: 'True' }] } }, undefined],
  ['widgets.io', { status: { phase: 7, conditions: [null, { type: {} }] } }, undefined],
  ['widgets.io', { metadata: { ...metadata, deletionTimestamp: 'x', finalizers: ['f'] } }, 'its deletion waits for f'],
  ['pods', { status: { phase: 'Succeeded', conditions: notReady } }, undefined],
  [
    'pods',
    { status: { containerStatuses: [{ name: 'c', state: { waiting: { reason: 'ErrImagePull' } } }] } },
    'container c: ErrImagePull',
  ],
  ['statefulsets', { spec: { replicas: 2 }, status: {} }, '0 of 2 ready'],
])('%s %j', (kind, object, why) => {
  expect(summarize({ resources: { [kind]: [{ metadata, ...object }] } })).toEqual(
    why ? [`not ready: ${kind} shop/a: ${why}`] : [],
  )
})

test('it stays short, and ends with the newest warning', () => {
  const events = [9, 1, 2, 3, 4, 5].map((n) => ({ type: 'Warning', message: `${n}`, lastTimestamp: `202${n}-01-01` }))
  const pods = Array.from({ length: 30 }, (_, index) => ({
    metadata,
    status: { phase: 'Pending', message: `${index}` },
  }))
  expect(summarize({ resources: { events, pods } }).slice(10)).toEqual([
    'not ready: 20 more',
    ...[2, 3, 4, 5, 9].map((n) => `warning: ${n}`),
  ])
})

test('each cause appears once, and not at all if the log has it already', () => {
  const pods = ['a', 'b'].map((name) => ({ metadata: { name }, status: { phase: 'Pending', message: 'no room' } }))
  const events = [{ type: 'Warning', message: 'pods "a" is forbidden: no account' }]
  expect(summarize({ resources: { events, pods } }, ['its pods are forbidden: no account'])).toEqual([
    'not ready: pods a, b: Pending: no room',
  ])
})

test('each object appears once, with its own cause', () => {
  const named = (name: string) => ({ namespace: 'shop', name, uid: name })
  const event = (type: string, kind: string, name: string, message: string) => ({
    type,
    reason: 'Why',
    message,
    involvedObject: { kind, ...named(name) },
  })
  const crashing = {
    name: 'c',
    state: { waiting: { reason: 'CrashLoopBackOff' } },
    lastState: { terminated: { exitCode: 3 } },
  }
  const resources = {
    events: [
      ...['a', 'b', 'c'].map((pod) => event('Warning', 'ReplicaSet', 'web', `pod ${pod} is forbidden`)),
      event('Warning', 'Pod', 'db', 'Back-off'),
      event('Normal', 'PersistentVolumeClaim', 'data', 'no class'),
    ],
    pods: [{ metadata: named('db'), status: { containerStatuses: [crashing] } }],
    persistentvolumeclaims: [{ metadata: named('data'), status: { phase: 'Pending' } }],
    'widgets.io': [{ metadata: named('blue') }],
    'settings.io': [{ metadata: named('plain') }],
  }
  const logs = [{ namespace: 'shop', pod: 'db', container: 'c', text: 'starting\nno password\n' }]
  expect(summarize({ resources, logs, withStatus: ['widgets.io'] })).toEqual([
    'not ready: widgets.io shop/blue: it has no status; is its controller running?',
    'not ready: persistentvolumeclaims shop/data: Pending: Why: no class',
    'not ready: pods shop/db: container c: CrashLoopBackOff: exit code 3: its log ends with: no password',
    'warning: ReplicaSet shop/web: Why: pod c is forbidden',
  ])
})

test('a pod that has been placed since is not blamed for its wait', () => {
  const events = ['placed', 'gone'].map((uid) => ({
    type: 'Warning',
    reason: 'FailedScheduling',
    involvedObject: { kind: 'Pod', name: uid, uid },
  }))
  const pods = [{ metadata: { name: 'placed', uid: 'placed' }, spec: { nodeName: 'n1' }, status: { phase: 'Running' } }]
  expect(summarize({ resources: { events, pods } })).toEqual(['warning: Pod gone: FailedScheduling'])
})

test('it names the policies of isolated pods, and begins with those that have lost packets', () => {
  const isolated = (pod: string, policies: string[], dropped: object = {}) => ({ pod, policies, dropped })
  const isolatedPods = [
    isolated('shop/db', ['shop/deny']),
    isolated('shop/web-1', ['shop/deny', 'shop/web'], { egress: 2, dns: 1 }),
    isolated('shop/web-2', ['shop/deny', 'shop/web'], { egress: 3, dns: 1 }),
    isolated('shop/web-3', ['shop/deny', 'shop/web'], { ingress: 1 }),
    null,
  ]
  expect(summarize({ resources: {}, isolatedPods })).toEqual([
    'isolated: pods shop/web-1, shop/web-2: networkpolicies shop/deny, shop/web dropped 5 outgoing packets, 2 DNS packets',
    'isolated: pods shop/web-3: networkpolicies shop/deny, shop/web dropped 1 incoming packet',
    'isolated: pods shop/db: networkpolicies shop/deny dropped no packet',
    'isolated: to allow DNS, add an egress rule for port 53 of the pods k8s-app=kube-dns in the namespace kube-system',
  ])
})

test('it begins with the drops of an unready pod, and then with the latest, and names their peers and ports', () => {
  const dropping = (pod: string, kind: string, peer: string, at: number) => ({
    pod,
    policies: ['shop/deny', `${pod}-rules`],
    dropped: { [kind]: 3 },
    flows: [{ kind, peer, port: '8080', at, policies: [`${pod}-rules`, 'shop/deny'] }],
  })
  const denied = [1, 2, 3, 4, 5].map((n) => dropping(`shop/probe-${n}`, 'egress', 'shop/vault', 100 + n))
  const status = { conditions: [{ type: 'Ready', status: 'False' }] }
  const resources = { pods: [{ metadata: { namespace: 'shop', name: 'web' }, status }] }
  const lines = summarize({ resources, isolatedPods: [...denied, dropping('shop/db', 'ingress', 'shop/web', 50)] })
  expect(lines.slice(1, 3)).toEqual([
    'isolated: pods shop/db: networkpolicies shop/db-rules, shop/deny dropped 3 incoming packets, last from shop/web to port 8080',
    'isolated: pods shop/probe-5: networkpolicies shop/probe-5-rules, shop/deny dropped 3 outgoing packets, last to shop/vault port 8080',
  ])
})
