/** The workloads under which nodes are both restarted and replaced. The operator may crash at any write. */
import type { NodeOperationSpec } from '../../../src/api/v1alpha1/node-operation.ts'
import type { ServiceConfig } from './service.ts'

interface Scenario extends ServiceConfig {
  /** Three workers that may go two at a time, instead of two that go one by one. */
  readonly pair?: true
  /** A restart may fail. A rotation may freeze under any trouble. */
  readonly mayFail?: true
  readonly overrides?: NodeOperationSpec['overrides']
}

const SINGLE = { kind: 'Deployment', on: [1] } as const
const APART = { kind: 'Deployment', on: [1, 2] } as const
const TOGETHER = { kind: 'Deployment', on: [1, 1] } as const
const MEMBERS = { kind: 'StatefulSet', on: [1, 1, 2] } as const
const DAEMONS = { kind: 'DaemonSet', on: [1, 2] } as const
const NEVER_READY = { trouble: 'neverReady', mayFail: true } as const
const REFUSED = { trouble: 'refused', mayFail: true } as const
const DAMAGED = { ...NEVER_READY, retries: ['automatic'] } as const
const ALLOWED = { overrides: { allowPendingPods: true } }

export const SERVICE_SCENARIOS: Readonly<Record<string, Scenario>> = {
  single: { ...SINGLE, trouble: 'slow' },
  slow: { ...TOGETHER, trouble: 'slow' },
  three: { ...TOGETHER, on: [2, 2, 2], oneByOne: true },
  refused: { ...APART, ...REFUSED },
  'refused-both': { ...TOGETHER, ...REFUSED },
  unready: { ...APART, ...NEVER_READY },
  crashing: { ...TOGETHER, trouble: 'crashing', mayFail: true },
  broken: { ...APART, broken: 1, mayFail: true },
  pinned: { ...TOGETHER, trouble: 'pinned' },
  budget: { ...TOGETHER, minAvailable: 1 },
  grown: { ...SINGLE, changes: ['scaleUp'] },
  shrunk: { ...TOGETHER, changes: ['scaleDown'] },
  updated: { ...SINGLE, changes: ['update'] },
  'updated-refused': { ...TOGETHER, ...REFUSED, changes: ['update'] },
  deleted: { ...APART, changes: ['delete'] },
  relapse: { ...APART, changes: ['relapse'] },
  lagging: { ...TOGETHER, changes: ['lag'] },
  pair: { ...APART, pair: true },
  'pair-full': { ...APART, pair: true, large: true },
  allowed: { ...TOGETHER, ...ALLOWED },
  'allowed-refused': { ...TOGETHER, ...ALLOWED, trouble: 'refused' },
  first: { ...SINGLE, startsFirst: true, minAvailable: 1 },
  'first-unready': { ...SINGLE, ...NEVER_READY, startsFirst: true },
  set: MEMBERS,
  // Of three members, the majority rule alone lets only one go at a time. Of five, it would let two go.
  'set-five': { ...MEMBERS, on: [1, 1, 2, 2, 2] },
  'set-refused': { ...MEMBERS, ...REFUSED },
  'set-pinned': { ...MEMBERS, on: [1, 1], trouble: 'pinned' },
  'set-shrunk': { ...MEMBERS, changes: ['scaleDown'] },
  'set-updated': { ...MEMBERS, on: [1, 2], changes: ['update'] },
  daemon: { ...DAEMONS, trouble: 'slow' },
  'daemon-broken': { ...DAEMONS, broken: 0 },
  'daemon-deleted': { ...DAEMONS, changes: ['delete'] },
  'daemon-damage': { ...DAEMONS, ...DAMAGED },
  'daemon-damage-manual': { ...DAEMONS, ...NEVER_READY, retries: ['manual'] },
  damage: { ...APART, ...NEVER_READY, retries: ['automatic', 'automatic'] },
  'damage-manual': { ...SINGLE, ...NEVER_READY, retries: ['manual', 'automatic'] },
  'damage-mended': { ...SINGLE, ...DAMAGED, changes: ['mend'] },
  'damage-updated': { ...SINGLE, ...DAMAGED, changes: ['update'] },
  blocked: { ...SINGLE, trouble: 'blocked', mayFail: true },
  huge: { ...SINGLE, trouble: 'huge', mayFail: true },
}
