/**
 * Annotations on the ConfigMap of a simulated cloud that inject faults: see docs/reference/simulated-nodes.md. An invalid
 * value is ignored.
 */

import type { KubeObject } from '../../api/resource.ts'
import { durationMs } from '../../base/go-duration.ts'
import { omitUndefined } from '../../base/omit-undefined.ts'
import { annotationOf } from '../../embedded-kubernetes/simulation/annotations.ts'
import type { MachineSettings } from '../provider.ts'
import { ProviderError } from '../provider.ts'
import { isListed, type LifeTimes, type LifeTroubles, type MachineRecord } from './machine-life.ts'

const PREFIX = 'sim.kobe.kunobi.ninja'

export const CLOUD_ANNOTATIONS = {
  /** From a request until the machine is off. Duration, default 300ms. */
  stopTime: `${PREFIX}/stop-time`,
  /** From a request until the machine has power. Duration, default 300ms; its boot comes on top. */
  startTime: `${PREFIX}/start-time`,
  /** From a request until a new machine has power. Duration, default 1s. */
  createTime: `${PREFIX}/create-time`,
  /** How long a new etcd member is a learner. Duration, default 300ms. */
  learnerTime: `${PREFIX}/learner-time`,
  /** Names: their upgrade fails. */
  failUpgrade: `${PREFIX}/fail-upgrade`,
  /** Names, separated by commas: their jobs never end. */
  stuck: `${PREFIX}/stuck`,
  /** Names, offerings, images or zones: starting or creating one finds no room. */
  noRoom: `${PREFIX}/no-room`,
  /** Names, offerings, images or zones: they have power, and their Node never becomes Ready. */
  neverReturns: `${PREFIX}/never-returns`,
  /** Offerings whose disks cannot be resized. */
  fixedDisks: `${PREFIX}/fixed-disks`,
  /** The offering that the cluster was created with. Groups without their own settings use it. */
  clusterOffering: `${PREFIX}/cluster-offering`,
  /** Names: their etcd member does not answer. */
  etcdDown: `${PREFIX}/etcd-down`,
  /** Names: their API server does not answer. */
  apiDown: `${PREFIX}/api-down`,
  /** `true`: every call is answered with "too many requests". */
  throttled: `${PREFIX}/throttled`,
  /** `true`: every call fails at once, as if the connection were refused. */
  unavailable: `${PREFIX}/unavailable`,
  /** Duration: every call takes effect at once and is answered this much later. `never`: no call has an effect or an answer. */
  answerTime: `${PREFIX}/answer-time`,
  /** Names or offerings: a change of these machines, or to these offerings, is refused. */
  refuseChange: `${PREFIX}/refuse-change`,
  /** Names or offerings: stopping them is refused. */
  refuseStop: `${PREFIX}/refuse-stop`,
  /** Names or offerings: starting them is refused. */
  refuseStart: `${PREFIX}/refuse-start`,
  /** Like `no-room`, but the call itself fails. */
  noRoomAtOnce: `${PREFIX}/no-room-at-once`,
  /** Names: they exist, but are missing from the list of machines. */
  unlisted: `${PREFIX}/unlisted`,
} as const

export interface CloudScript extends LifeTroubles {
  readonly times: LifeTimes
  readonly neverReturns: ReadonlySet<string>
  readonly fixedDiskOfferings: ReadonlySet<string>
  readonly clusterSettings?: MachineSettings
  readonly etcdDown: ReadonlySet<string>
  readonly apiDown: ReadonlySet<string>
  readonly throttled: boolean
  readonly unavailable: boolean
  /** Infinite: never. */
  readonly answerMs: number
  readonly unlisted: ReadonlySet<string>
  /** The error for a request that would take a machine from one record to the other. */
  refusal(name: string, from: MachineRecord | undefined, to: MachineRecord): ProviderError | undefined
}

export function scriptOf(configMap: KubeObject): CloudScript {
  const names = (annotation: string) => namesIn(annotationOf(configMap, annotation))
  const ms = (annotation: string, otherwise: number) => durationMs(annotationOf(configMap, annotation)) ?? otherwise
  const stuck = names(CLOUD_ANNOTATIONS.stuck)
  const clusterOffering = annotationOf(configMap, CLOUD_ANNOTATIONS.clusterOffering)
  const noRoom = names(CLOUD_ANNOTATIONS.noRoom)
  return omitUndefined({
    times: {
      stopMs: ms(CLOUD_ANNOTATIONS.stopTime, 300),
      startMs: ms(CLOUD_ANNOTATIONS.startTime, 300),
      createMs: ms(CLOUD_ANNOTATIONS.createTime, 1_000),
      learnerMs: ms(CLOUD_ANNOTATIONS.learnerTime, 300),
    },
    isStuck: (name) => stuck.has(name),
    hasNoRoom: (name, record) => isListed(noRoom, name, record),
    failsUpgrade: (name: string) => names(CLOUD_ANNOTATIONS.failUpgrade).has(name),
    neverReturns: names(CLOUD_ANNOTATIONS.neverReturns),
    fixedDiskOfferings: names(CLOUD_ANNOTATIONS.fixedDisks),
    clusterSettings: clusterOffering === undefined ? undefined : { offering: clusterOffering },
    etcdDown: names(CLOUD_ANNOTATIONS.etcdDown),
    apiDown: names(CLOUD_ANNOTATIONS.apiDown),
    answerMs:
      annotationOf(configMap, CLOUD_ANNOTATIONS.answerTime) === 'never'
        ? Number.POSITIVE_INFINITY
        : ms(CLOUD_ANNOTATIONS.answerTime, 0),
    unlisted: names(CLOUD_ANNOTATIONS.unlisted),
    refusal: (name, from, to) => refusalOf(configMap, name, from, to),
    throttled: annotationOf(configMap, CLOUD_ANNOTATIONS.throttled) === 'true',
    unavailable: annotationOf(configMap, CLOUD_ANNOTATIONS.unavailable) === 'true',
  })
}

function refusalOf(
  configMap: KubeObject,
  name: string,
  from: MachineRecord | undefined,
  to: MachineRecord,
): ProviderError | undefined {
  const { offering = 'none' } = to.settings
  const enters = (state: string): boolean => to.state === state && from?.state !== state
  const rules = [
    [
      CLOUD_ANNOTATIONS.refuseChange,
      from !== undefined && to.settings !== from.settings,
      'Refused',
      `${name} may not have offering ${offering}`,
    ],
    [CLOUD_ANNOTATIONS.refuseStop, enters('Stopping'), 'Refused', `${name} is protected against stopping`],
    [CLOUD_ANNOTATIONS.refuseStart, enters('Starting'), 'Refused', `the quota for offering ${offering} is used up`],
    [
      CLOUD_ANNOTATIONS.noRoomAtOnce,
      enters('Starting') || enters('Creating'),
      'InsufficientCapacity',
      `no host has room for offering ${offering}`,
    ],
  ] as const
  for (const [annotation, applies, code, message] of rules) {
    const listed = namesIn(annotationOf(configMap, annotation))
    if (applies && isListed(listed, name, to)) return new ProviderError(code, message)
  }
  return undefined
}

function namesIn(text = ''): ReadonlySet<string> {
  return new Set(
    text
      .split(',')
      .map((name) => name.trim())
      .filter((name) => name !== ''),
  )
}
