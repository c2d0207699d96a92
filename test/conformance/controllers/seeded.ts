/** Scenarios whose settings and events are drawn from a seed. They avoid the choices that upstream leaves to chance. */
import { fnv1a32 } from '../../../src/base/fnv.ts'
import { seededRandom } from '../../support/fixtures/seeded-random.ts'
import * as m from './manifests.ts'
import type { Manifest, PodEvent, Scenario, Step } from './scenario.ts'

type Any = <const T extends readonly unknown[]>(...choices: T) => T[number]

interface Family {
  readonly manifests: Manifest[]
  readonly first?: Step[]
  readonly next: () => Step
}

const event = (any: Any, ...events: PodEvent[]): Step => ({ pod: any(...events), pick: any(0, 1, 2, 3, 4, 5) })
const trouble = (any: Any): Step => event(any, 'ready', 'just-ready', 'unready', 'delete', 'exit-1', 'orphan')
const end = (any: Any): Step => event(any, 'exit-0', 'exit-0', 'exit-1', 'exit-42', 'disrupted', 'ready')
const resize = (any: Any): Step => m.set({ replicas: any(0, 1, 2, 4, 5) })
const update = (any: Any): Step => m.image(any('v1', 'v2', 'v3'))
const history = (any: Any) => ({ minReadySeconds: any(0, m.HOUR), revisionHistoryLimit: any(0, 1, 10) })

const failurePolicy = (any: Any, fatal: string) =>
  any(undefined, {
    rules: [m.onDisruption(any('Ignore', 'Count', fatal)), m.onExit(any('Ignore', fatal), any('In', 'NotIn'))],
  })

const FAMILIES: Record<string, (any: Any) => Family> = {
  job: (any) => ({
    manifests: [
      m.job({
        completions: any(undefined, 2, 4),
        parallelism: any(1, 2, 3),
        backoffLimit: any(1, 3, 6),
        podFailurePolicy: failurePolicy(any, 'FailJob'),
      }),
    ],
    next: () =>
      any(
        end(any),
        end(any),
        end(any),
        'advance',
        m.set(any({ suspend: any(true, false) }, { parallelism: any(1, 3) })),
      ),
  }),
  'indexed-job': (any) => ({
    manifests: [
      m.indexedJob({
        completions: 4,
        parallelism: any(2, 4),
        successPolicy: any(undefined, {
          rules: [{ succeededIndexes: any('0', '1,3') }, { succeededCount: any(2, 3) }],
        }),
        ...any(
          { backoffLimit: 3, podFailurePolicy: failurePolicy(any, 'FailJob') },
          {
            backoffLimitPerIndex: any(0, 1),
            maxFailedIndexes: any(undefined, 1),
            podFailurePolicy: failurePolicy(any, 'FailIndex'),
          },
        ),
      }),
    ],
    next: () => any(end(any), end(any), end(any), 'advance'),
  }),
  'stateful-set': (any) => ({
    manifests: [
      m.statefulSet({
        ...history(any),
        podManagementPolicy: any('OrderedReady', 'Parallel'),
        ordinals: { start: any(0, 0, 3) },
        updateStrategy: any({}, { type: 'OnDelete' }, { type: 'RollingUpdate' }, { rollingUpdate: { partition: 1 } }),
        volumeClaimTemplates: any(undefined, [m.CLAIM]),
      }),
    ],
    first: m.advance(3),
    next: () => any('advance', 'advance', trouble(any), resize(any), update(any)),
  }),
  'daemon-set': (any) => ({
    manifests: [
      m.daemonSet({
        ...history(any),
        updateStrategy: any(
          { type: 'OnDelete' },
          { rollingUpdate: { maxUnavailable: any(1, '50%') } },
          { rollingUpdate: { maxUnavailable: 0, maxSurge: any(1, '50%') } },
        ),
      }),
    ],
    first: ['advance', m.image('v2')],
    next: () => any('advance', event(any, 'ready', 'unready', 'delete', 'orphan')),
  }),
  deployment: (any) => ({
    manifests: [
      m.deployment({
        ...history(any),
        strategy: any(
          {},
          { type: 'Recreate' },
          { rollingUpdate: { maxSurge: any(0, 2), maxUnavailable: any(1, '50%') } },
        ),
      }),
    ],
    first: ['advance'],
    next: () =>
      any('advance', 'advance', trouble(any), resize(any), update(any), m.set({ paused: any(true, false, false) })),
  }),
  'replica-set': (any) => ({
    manifests: [
      m.budget(any({ minAvailable: any(1, '50%') }, { maxUnavailable: any(1, '50%') })),
      m.replicaSet({ minReadySeconds: any(0, m.HOUR) }),
    ],
    next: () => any('advance', trouble(any), event(any, 'relabel', 'ready'), resize(any)),
  }),
  service: (any) => ({
    manifests: [
      ...['p', 'q', 'r'].map((name) =>
        m.pod(name, any({}, m.SIDECAR, m.serving(any('http', 'admin'), any(8080, 9090)))),
      ),
      m.service({
        ports: any(m.NAMED_PORTS, [{ port: 80 }], [...m.NAMED_PORTS, { name: 'dns', port: 53, protocol: 'UDP' }]),
        clusterIP: any(undefined, 'None'),
        trafficDistribution: any(undefined, 'PreferClose', 'PreferSameNode'),
      }),
    ],
    first: ['advance'],
    next: () =>
      any(
        'advance',
        event(any, 'unready', 'unready', 'delete', 'exit-0', 'relabel'),
        m.set({ publishNotReadyAddresses: any(true, false) }),
      ),
  }),
}

const STEPS = 8

/** That many of each family. */
export const seeded = (count: number): Scenario[] =>
  Array.from({ length: count }, (_, seed) =>
    Object.entries(FAMILIES).map(([family, draw]) => {
      const name = `${family}-${seed + 1}`
      const random = seededRandom(fnv1a32(name))
      const { manifests, first = [], next } = draw((...choices) => choices[Math.floor(random() * choices.length)])
      return { name, manifests, steps: [...first, ...Array.from({ length: STEPS }, next)] }
    }),
  ).flat()
