/**
 * Checks that the operator is running. It checks the leader election Lease and, for a Helm installation, the operator's
 * pods and Service.
 */
import type { Deployment } from '../../api/builtin/apps.ts'
import type { CoordinationLease } from '../../api/builtin/coordination.ts'
import type { Service } from '../../api/builtin/core.ts'
import type { Pod } from '../../api/builtin/pod.ts'
import { hasReadyCondition } from '../../api/node-facts.ts'
import { causesOf, hasNoNode } from '../../api/pod-causes.ts'
import { findCondition } from '../../api/v1alpha1/conditions.ts'
import { plural } from '../../base/plural.ts'
import { shortDuration } from '../../base/short-duration.ts'
import { lastLogLine } from '../instance/last-log-line.ts'
import { error, ok, orOk, type Verdict, warning } from './finding.ts'

/**
 * How long the leader election Lease may go without renewal before that is an error. This is four lease durations,
 * which allows for a failover and for clock skew.
 */
const SILENT_MS = 60_000

interface Installation {
  readonly namespace: string
  readonly hasChart: boolean
}

export function judgeLeader(
  lease: CoordinationLease | undefined,
  { namespace, hasChart }: Installation,
  now: number,
): Verdict[] {
  const log = hasChart
    ? `\`kubectl -n ${namespace} logs deployment/kobe\``
    : 'the output of `kobe operator`, or .kobe/operator.log under `kobe up`'
  const fix = `start the operator, or read its log: ${log}`
  if (lease === undefined)
    return [error(`no operator has ever led in namespace ${namespace}`, `check the cluster and the namespace; ${fix}`)]
  const { holderIdentity, renewTime } = lease.spec ?? {}
  const silentMs = now - Date.parse(renewTime ?? '')
  if (holderIdentity && silentMs <= SILENT_MS) return [ok(`${holderIdentity} leads`)]
  const since = Number.isNaN(silentMs) ? '' : ` for ${shortDuration(silentMs)}`
  return [error(`no replica has led${since}, so nothing acts on pools, leases and clusters`, fix)]
}

export function judgeReplicas(pods: readonly Pod[], deployment?: Deployment): Verdict[] {
  const live = pods.filter(({ metadata, status }) => !metadata.deletionTimestamp && status?.phase !== 'Failed')
  const report = live.some(hasReadyCondition) ? warning : error
  const problems = live
    .filter((pod) => !hasReadyCondition(pod))
    .map((pod) => {
      const { name, namespace } = pod.metadata
      const fix = `see \`kubectl -n ${namespace} describe pod ${name}\` and \`kubectl -n ${namespace} logs ${name}\``
      return report(`pod ${name} is not Ready: ${whyUnready(pod)}`, fix)
    })
  const refusal = findCondition(deployment?.status?.conditions, 'ReplicaFailure')
  if (refusal?.status === 'True')
    problems.push(report(`the host refuses its pods: ${refusal.message}`, 'change that policy or quota, or the values'))
  else if (live.length === 0)
    problems.push(error('the Deployment kobe has no pod', 'run `helm upgrade` with replicaCount above 0'))
  return orOk(problems, `${plural(live.length, 'replica is', 'replicas are')} Ready`)
}

function whyUnready(pod: Pod): string {
  const [cause] = causesOf(pod)
  const { container, exit, reason = 'it has not started', message } = cause ?? {}
  if (cause && hasNoNode(cause)) return `it cannot be scheduled: ${message}`
  if ((container ?? pod.status?.containerStatuses?.[0])?.state?.running) return 'it runs, but its readiness probe fails'
  if (exit) return `it exited with ${exit.exitCode} (${exit.reason}): ${lastLogLine(exit.message) || 'no output'}`
  return [reason, message].filter(Boolean).join(': ')
}

export function judgeService({ spec, status }: Service): Verdict[] {
  if (spec?.type !== 'LoadBalancer' || status?.loadBalancer?.ingress?.length)
    return [ok(`it is a ${spec?.type}${spec?.type === 'LoadBalancer' ? ' with an address' : ''}`)]
  const fix = 'see its Events; if the cluster has no load balancers, run `helm upgrade` with service.type=ClusterIP'
  return [warning('the LoadBalancer has no address, so clients outside the cluster cannot connect', fix)]
}
