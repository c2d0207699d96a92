/**
 * The result of `kobe node drill`. A drill passes if it has restarted every worker, has called every URL throughout, and no URL has failed
 * more often than allowed. The likely causes come from the pods that each Service had before the drill.
 */

import type { Service } from '../../api/builtin/core.ts'
import type { Pod } from '../../api/builtin/pod.ts'
import type { Calls, DrillRecord } from '../../api/node-api.ts'
import { isDeleting } from '../../api/resource.ts'
import { labelsMatch } from '../../base/label-selector.ts'
import type { DrillTarget } from './targets.ts'

export interface ObservedDrill {
  readonly targets: readonly DrillTarget[]
  readonly record: DrillRecord
  readonly services: readonly Service[]
  readonly pods: readonly Pod[]
  readonly workers: readonly { readonly name: string; readonly restarted: boolean }[]
  readonly endpointDelayMs: number
  readonly maxFailed: number
}

interface LikelyCause {
  readonly reason: 'OneReplica' | 'NoReadinessProbe' | 'NoStopDelay' | 'NotDrained'
  readonly message: string
  readonly fix: string
}

export interface DrillResult extends Pick<ObservedDrill, 'workers' | 'endpointDelayMs'>, Pick<DrillRecord, 'events'> {
  readonly urls: readonly (Calls & { readonly failed: number; readonly causes: readonly LikelyCause[] })[]
  /** Why the drill has failed. It has passed if there are none. */
  readonly problems: readonly string[]
}

const MAX_PAUSE_MS = 2_000
/** kube-proxy writes its rules at most once a second, and that takes time too. */
const RULE_UPDATE_SECONDS = 2
const MARGIN_SECONDS = 2

export function judgeDrill(observed: ObservedDrill): DrillResult {
  const { targets, record, workers, endpointDelayMs, maxFailed } = observed
  const urls = record.calls.map((calls, at) => {
    const failed = calls.outages.reduce((sum, outage) => sum + outage.failed, 0)
    const service = targets[at]?.service
    return { ...calls, failed, causes: failed > 0 && service ? likelyCauses(service, observed) : [] }
  })
  const isOnWorker = ({ spec }: Pod): boolean => workers.some(({ name }) => name === spec.nodeName)
  const problems = [
    ...urls
      .filter(({ failed }) => failed > maxFailed)
      .map(({ url, failed, requests }) => `${failed} of ${requests} requests to ${url} failed`),
    ...workers.filter(({ restarted }) => !restarted).map(({ name }) => `${name} was not restarted`),
    ...urls
      .filter(({ longestPauseMs }) => longestPauseMs > MAX_PAUSE_MS)
      .map(
        ({ url, longestPauseMs }) =>
          `${url} was not called for ${Math.round(longestPauseMs / 1000)} s, because the machine was too busy`,
      ),
    ...(observed.services.some((service) => podsOf(service, observed).some(isOnWorker))
      ? []
      : ['no Service had a pod on a worker, so nothing was tested']),
  ]
  return { urls, events: record.events, workers, endpointDelayMs, problems }
}

/** A URL whose pods no restart touches would always pass. A Host header says that they only forward to others, as an Ingress controller does. */
export function whyUntested(
  { service }: DrillTarget,
  pods: readonly Pod[],
  workers: readonly string[],
  hasHost: boolean,
): string | undefined {
  const own = podsOf(service, { pods })
  if (hasHost || own.length === 0 || own.some(({ spec }) => workers.includes(spec.nodeName ?? ''))) return undefined
  return `the Service ${service.metadata.name} has no pod on a worker, so no restart would test it`
}

const podsOf = ({ metadata, spec }: Service, { pods }: Pick<ObservedDrill, 'pods'>): Pod[] =>
  pods.filter(
    (pod) =>
      spec?.selector &&
      pod.metadata.namespace === metadata.namespace &&
      !isDeleting(pod) &&
      pod.status?.phase === 'Running' &&
      labelsMatch(spec.selector, pod.metadata.labels),
  )

/** If nothing is wrong with the URL's own Service, the cause may be one behind it, as with an Ingress controller or a database. */
function likelyCauses(service: Service, observed: ObservedDrill): LikelyCause[] {
  const own = weaknessesOf(service, observed)
  if (own.length > 0) return own
  return observed.services
    .flatMap((other) => weaknessesOf(other, observed))
    .map((cause) => ({ ...cause, message: `${cause.message}, and the URL may depend on it` }))
}

function weaknessesOf(service: Service, observed: ObservedDrill): LikelyCause[] {
  const pods = podsOf(service, observed)
  const subject = `the Service ${service.metadata.namespace}/${service.metadata.name}`
  const neededSeconds = Math.ceil(observed.endpointDelayMs / 1000) + RULE_UPDATE_SECONDS
  const delaySeconds = Math.min(...pods.map((pod) => stopDelaySeconds(pod, service)))
  if (pods.some((pod) => pod.metadata.ownerReferences?.some(({ kind }) => kind === 'DaemonSet')))
    return [
      {
        reason: 'NotDrained',
        message: `${subject} has pods of a DaemonSet, which no drain evicts`,
        fix: 'run them as a Deployment',
      },
    ]
  const causes: (LikelyCause | false)[] = [
    pods.length === 1 && {
      reason: 'OneReplica',
      message: `${subject} has only one replica`,
      fix: 'run two or more, with a PodDisruptionBudget',
    },
    pods.some((pod) =>
      serversOf(pod, service).some(({ readinessProbe, startupProbe }) => !(readinessProbe ?? startupProbe)),
    ) && {
      reason: 'NoReadinessProbe',
      message: `${subject} has pods with no readiness probe, which get requests before they listen`,
      fix: 'add a readinessProbe',
    },
    delaySeconds < neededSeconds && {
      reason: 'NoStopDelay',
      message: `${subject} has pods with ${delaySeconds === 0 ? 'no delay' : `a delay of only ${delaySeconds} s`} before the server stops`,
      fix: `add \`lifecycle: {preStop: {sleep: {seconds: ${neededSeconds + MARGIN_SECONDS}}}}\`, and keep terminationGracePeriodSeconds above that`,
    },
  ]
  return causes.filter((cause) => cause !== false)
}

/** The containers that declare a port of the Service, or else the first. */
function serversOf({ spec: { containers } }: Pod, service: Service): Pod['spec']['containers'] {
  const wanted = (service.spec?.ports ?? []).map(({ targetPort, port }) => targetPort ?? port)
  const servers = containers.filter(({ ports = [] }) =>
    ports.some(({ name = '', containerPort }) => wanted.includes(name) || wanted.includes(containerPort)),
  )
  return servers.length > 0 ? servers : containers.slice(0, 1)
}

/** A hook whose length is unknown counts as long enough. */
function stopDelaySeconds(pod: Pod, service: Service): number {
  const hooks = serversOf(pod, service).map(({ lifecycle }) => {
    if (lifecycle?.preStop === undefined) return 0
    const { sleep, exec } = lifecycle.preStop
    return (
      sleep?.seconds ?? Number(/\bsleep (\d+)$/.exec(exec?.command?.join(' ') ?? '')?.[1] ?? Number.POSITIVE_INFINITY)
    )
  })
  return Math.min(...hooks, pod.spec.terminationGracePeriodSeconds ?? 30)
}
