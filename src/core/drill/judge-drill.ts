/**
 * Decides the result of `kobe node drill`. To pass, a drill must restart every worker and call every URL throughout,
 * and no URL may fail more often than allowed. The drill is inconclusive if a URL was not called for a while, or if it
 * failed too often and had begun to fail before the first eviction.
 */

import type { Pod } from '../../api/builtin/pod.ts'
import type { Calls, DrillRecord } from '../../api/node-api.ts'
import { ADD_BUDGET, budgetsOfService, type LikelyCause, likelyCauses, subjectOf } from './likely-causes.ts'
import { failedBefore, type ObservedDrill, podsOf } from './observed.ts'
import type { DrillTarget } from './targets.ts'

export interface DrillResult extends Pick<ObservedDrill, 'workers' | 'endpointDelayMs'>, Pick<DrillRecord, 'events'> {
  readonly urls: readonly (Calls & { readonly failed: number; readonly causes: readonly LikelyCause[] })[]
  /** The reasons why the drill has not passed. The list is empty if it has passed. */
  readonly problems: readonly string[]
  /** Whether the measurement itself was unreliable, so that `problems` say nothing about the application. */
  readonly inconclusive: boolean
  /** Weaknesses of the Services that were not blamed for a failed request in this drill, but may cause one in another drain. */
  readonly warnings: readonly Omit<LikelyCause, 'reason'>[]
}

const MAX_PAUSE_MS = 2_000

const failedCount = ({ outages }: Calls): number => outages.reduce((sum, { failed }) => sum + failed, 0)

export function judgeDrill(observed: ObservedDrill): DrillResult {
  const { targets, record, workers, endpointDelayMs, maxFailed } = observed
  const doubts = doubtsAbout(observed)
  const urls = record.calls.map((calls, at) => {
    const service = doubts.length === 0 ? targets[at]?.service : undefined
    return {
      ...calls,
      failed: failedCount(calls),
      causes: service ? likelyCauses(service, calls.outages, observed) : [],
    }
  })
  const isOnWorker = ({ spec }: Pod): boolean => workers.some(({ name }) => name === spec.nodeName)
  const problems = [
    ...doubts,
    ...urls
      .filter(({ failed }) => failed > maxFailed)
      .map(({ url, failed, requests }) => `${failed} of ${requests} requests to ${url} failed`),
    ...workers.filter(({ restarted }) => !restarted).map(({ name }) => `${name} was not restarted`),
    ...(observed.services.some((service) => podsOf(service, observed).some(isOnWorker))
      ? []
      : ['no Service had a pod on a worker, so nothing was tested']),
  ]
  const warnings = missingBudgets(observed, urls)
  return { urls, events: record.events, workers, endpointDelayMs, problems, inconclusive: doubts.length > 0, warnings }
}

function doubtsAbout({ record, maxFailed }: ObservedDrill): string[] {
  const firstChangeMs = record.events[0]?.atMs ?? Number.POSITIVE_INFINITY
  return record.calls.flatMap((calls) => {
    const { url, outages, longestPauseMs } = calls
    if (failedCount(calls) > maxFailed && outages.some((outage) => failedBefore(outage, firstChangeMs)))
      return `requests to ${url} failed before the first eviction`
    return longestPauseMs > MAX_PAUSE_MS
      ? `${url} was not called for ${Math.round(longestPauseMs / 1000)} s, because the machine was too busy`
      : []
  })
}

/**
 * Returns a warning for each called Service with several pods and no PodDisruptionBudget, unless that is already listed
 * as a cause of failures. Such a Service passes the drill only while its pods start quickly or happen to run on
 * different nodes.
 */
function missingBudgets(observed: ObservedDrill, urls: DrillResult['urls']): DrillResult['warnings'] {
  const unnamed = observed.targets.filter((_, at) => !urls[at]?.causes.some(({ reason }) => reason === 'NoBudget'))
  return [...new Set(unnamed.map(({ service }) => service))]
    .filter((service) => podsOf(service, observed).length > 1 && budgetsOfService(service, observed).length === 0)
    .map((service) => ({
      message: `${subjectOf(service)} has no PodDisruptionBudget, so \`kubectl drain\` may evict all of its pods at once`,
      fix: ADD_BUDGET,
    }))
}

/**
 * Returns a message if the Service has pods but none of them runs on a worker, because its URL would then pass whatever
 * the restarts do. The check is skipped if the requests have a Host header (`hasHost`): the Service is then an Ingress
 * controller, which only forwards to the pods under test.
 */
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
