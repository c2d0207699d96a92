/** Hazards in which a load balancer sends traffic to the nodes. */

import { SERVICES } from '../../../src/api/builtin/core.ts'
import type { Cell } from './cell.ts'
import { daemonSet, deployment, type Hazard } from './hazard.ts'

const EXCLUDED = 'node.kubernetes.io/exclude-from-external-load-balancers'

/** Counts it as harm if a node goes down before it has been out of the load balancers for this time. */
function expectDelay(cell: Cell, seconds: number): void {
  const excludedAt = new Map<string, number>()
  cell.api.listeners.push(({ object: { kind, metadata } }) => {
    if (kind !== 'Node') return
    if (!(EXCLUDED in metadata.labels)) excludedAt.delete(metadata.name)
    else if (!excludedAt.has(metadata.name)) excludedAt.set(metadata.name, cell.clock.now())
  })
  cell.onDown((name) => {
    // Kobe stores the time in whole seconds.
    if (cell.clock.now() - (excludedAt.get(name) ?? cell.clock.now()) < (seconds - 1) * 1000)
      cell.harm(`${name} went down while load balancers could still send it traffic`)
  })
}

function exposeLocally({ api }: Cell, name: string): void {
  api.patch(
    SERVICES,
    { namespace: 'default', name },
    { spec: { type: 'LoadBalancer', externalTrafficPolicy: 'Local' } },
  )
}

const isReachable = ({ serving, node }: Cell, name: string): boolean =>
  serving(name).some(({ spec }) => !(EXCLUDED in node(spec.nodeName).metadata.labels))

const staysReachable = (cell: Cell): void => {
  exposeLocally(cell, 'web')
  expectDelay(cell, 20)
  cell.api.listeners.push(() => isReachable(cell, 'web') || cell.harm('the load balancer of web had no pod'))
}

const SLOW = { script: { 'ready-delay': '15s' } }

export const LOAD_BALANCERS = {
  'a load balancer needs time': {
    apps: [deployment('web', 2)],
    settings: { loadBalancerDelay: '45s' },
    begin: (cell) => expectDelay(cell, 45),
    expects: () => ({ ends: 'succeeds', keeps: { web: 1 } }),
  },
  'local traffic has one node': {
    apps: [deployment('web', 2, { ...SLOW, homes: [1, 1] })],
    settings: { loadBalancerDelay: '20s' },
    begin: staysReachable,
    expects: () => ({ ends: 'succeeds', neverSays: /Without a pod in its load balancer/ }),
  },
  'local traffic has one batch': {
    chosen: 3,
    bystanders: 1,
    apps: [deployment('web', 2, { ...SLOW, homes: [2, 3] })],
    settings: { loadBalancerDelay: '20s', maxUnavailable: 2 },
    begin: staysReachable,
    expects: () => ({ ends: 'succeeds', neverSays: /Without a pod in its load balancer/ }),
  },
  'local traffic loses its last reachable pod': {
    chosen: 1,
    bystanders: 2,
    apps: [deployment('web', 2, { ...SLOW, homes: [1, 2] })],
    settings: { loadBalancerDelay: '20s' },
    begin(cell) {
      exposeLocally(cell, 'web')
      cell.patchNode('worker-2', { metadata: { labels: { [EXCLUDED]: 'true' } }, spec: { unschedulable: true } })
    },
    // If the excluded worker is drained first, its pod becomes reachable elsewhere.
    expects: ({ isWide, takesEveryNode }) => ({
      ends: 'succeeds',
      reports: isWide && takesEveryNode ? [] : [/Without a pod in its load balancer: Service default\/web for \d+/],
    }),
  },
  'local traffic has one daemon': {
    chosen: 1,
    bystanders: 1,
    apps: [daemonSet('ingress', { pod: { nodeSelector: { 'kubernetes.io/hostname': 'worker-1' } } })],
    settings: { loadBalancerDelay: '20s' },
    begin(cell) {
      exposeLocally(cell, 'ingress')
      expectDelay(cell, 20)
    },
    expects: ({ fate }) =>
      fate === 'returns' || fate === 'replacedBefore'
        ? { ends: 'either', reports: [/Without a pod in its load balancer: Service default\/ingress/] }
        : { ends: 'stops', spares: ['worker-1'], names: [/ingress/] },
  },
} as const satisfies Readonly<Record<string, Hazard>>
