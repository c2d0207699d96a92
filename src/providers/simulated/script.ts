/** Reads the annotations that inject faults into a simulated cloud (docs/reference/simulated-nodes.md). Invalid values are ignored. */

import type { KubeObject } from '../../api/resource.ts'
import { durationMs } from '../../base/go-duration.ts'
import { omitUndefined } from '../../base/omit-undefined.ts'
import { annotationOf } from '../../embedded-kubernetes/simulation/annotations.ts'
import type { MachineSettings } from '../provider.ts'
import { ProviderError } from '../provider.ts'
import { isListed, type LifeTimes, type LifeTroubles, type MachineRecord } from './machine-life.ts'

const PREFIX = 'sim.kobe.kunobi.ninja'

export const CLOUD_ANNOTATIONS = {
  /** The time from a stop request until the machine is off. Default: 300ms. */
  stopTime: `${PREFIX}/stop-time`,
  /** The time from a start request until the machine has power, after which it still has to boot. Default: 300ms. */
  startTime: `${PREFIX}/start-time`,
  /** The time from a create request until the new machine has power. Default: 1s. */
  createTime: `${PREFIX}/create-time`,
  /** The time for which a new etcd member is a learner. Default: 300ms. */
  learnerTime: `${PREFIX}/learner-time`,
  /** The names of machines whose upgrade fails. */
  failUpgrade: `${PREFIX}/fail-upgrade`,
  /** The names of machines, separated by commas, that never finish stopping, starting or any other change. */
  stuck: `${PREFIX}/stuck`,
  /** Machine names, offerings, images or zones. Starting or creating a matching machine fails for lack of capacity. */
  noRoom: `${PREFIX}/no-room`,
  /** Machine names, offerings, images or zones. A matching machine gets power, but its Node never becomes Ready. */
  neverReturns: `${PREFIX}/never-returns`,
  /** Offerings whose disks cannot be resized. */
  fixedDisks: `${PREFIX}/fixed-disks`,
  /** The offering that the cluster was created with. Groups without their own settings use it. */
  clusterOffering: `${PREFIX}/cluster-offering`,
  /** The names of machines whose etcd member does not answer. */
  etcdDown: `${PREFIX}/etcd-down`,
  /** The names of machines whose API server does not answer. */
  apiDown: `${PREFIX}/api-down`,
  /** If `true`, every call to the cloud is answered with "too many requests". */
  throttled: `${PREFIX}/throttled`,
  /** If `true`, every call to the cloud fails at once, as if the connection were refused. */
  unavailable: `${PREFIX}/unavailable`,
  /** The time by which every answer is delayed. The call still takes effect at once. With `never`, no call has an effect or an answer. */
  answerTime: `${PREFIX}/answer-time`,
  /** Machine names or offerings. The cloud refuses to change these machines, or to change a machine to these offerings. */
  refuseChange: `${PREFIX}/refuse-change`,
  /** Machine names or offerings. The cloud refuses to stop a matching machine. */
  refuseStop: `${PREFIX}/refuse-stop`,
  /** Machine names or offerings. The cloud refuses to start a matching machine. */
  refuseStart: `${PREFIX}/refuse-start`,
  /** Like `no-room`, except that the call itself fails, instead of the machine reporting a failure later. */
  noRoomAtOnce: `${PREFIX}/no-room-at-once`,
  /** The names of machines that exist, but that the cloud leaves out of its list of machines. */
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
  /** The delay before each call is answered. It is infinite if calls are never answered. */
  readonly answerMs: number
  readonly unlisted: ReadonlySet<string>
  /** Returns the injected error, if any, for a request that would change a machine's record from `from` to `to`. */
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
