/**
 * Implements `kobe node drill`. It restarts the workers with the code of `kobe node maintain`, while the control node
 * keeps calling the given URLs.
 */

import { randomUUID } from 'node:crypto'
import { SERVICES, type Service } from '../../../../api/builtin/core.ts'
import type { Node } from '../../../../api/builtin/node.ts'
import { PODS, type Pod } from '../../../../api/builtin/pod.ts'
import { DISRUPTION_BUDGETS } from '../../../../api/builtin/policy.ts'
import { MAX_REAL_NODES } from '../../../../api/kubernetes-versions.ts'
import type { DrillRecord, DrillRequest } from '../../../../api/node-api.ts'
import { MACHINE_LABEL, NODE_API } from '../../../../api/node-api.ts'
import { plural } from '../../../../base/plural.ts'
import { judgeDrill, whyUntested } from '../../../../core/drill/judge-drill.ts'
import type { DrillTarget } from '../../../../core/drill/targets.ts'
import { drillTarget } from '../../../../core/drill/targets.ts'
import { currentBootId, nodesByName } from '../../../../core/maintain/turns/node-changes.ts'
import type { RolloutPlan } from '../../../../core/nodes/state/cluster-insight.ts'
import type { KubeClient } from '../../../../kube/client/client.ts'
import { systemClock } from '../../../../kube/clock.ts'
import { isKubeError } from '../../../../kube/errors.ts'
import { listInPages } from '../../../../kube/list-in-pages.ts'
import { hasTraces, listNodes } from '../../../../runs/node-marks.ts'
import type { CommandContext, CommandInput } from '../../../define-command.ts'
import type { UserCluster } from '../../../host/user-cluster.ts'
import { LAUNCHER } from '../../../local-kobe/detach.ts'
import { EXIT, type ExitCode, UserError } from '../../../user-error.ts'
import { runRequest } from '../maintain/maintain.ts'
import { parseRequest } from '../maintain/request.ts'
import type { DrillOptions } from './drill-options.ts'
import { drillOptions } from './drill-options.ts'
import { printDrill, verdictOf } from './drill-result.ts'
import { refusedAs, withOwnCluster } from './own-cluster.ts'

const HEARTBEAT_MS = 1_000
const REFUSED = 'the drill is refused, and nothing was changed'

const refusal = (why: string, fix: string): UserError => new UserError(REFUSED, { why, fix, exitCode: EXIT.refused })

export function drill(context: CommandContext, input: CommandInput): Promise<ExitCode> {
  const options = drillOptions(input)
  return withOwnCluster(context, input, async (cluster) => {
    const { client } = cluster
    const before = await listWorkers(client)
    requireUsable(before)
    const services = await listInPages(client, SERVICES, (service) => service)
    const targets = targetsOf(options, services)
    const endCalls = await startCalls(context, client, {
      ...options,
      targets: targets.map(({ url, address }) => ({ url, address })),
    })
    const pods = await listInPages(client, PODS, (pod) => pod)
    const budgets = await listInPages(client, DISRUPTION_BUDGETS, (budget) => budget)
    // The pods are listed and checked only after `startCalls`, because more of them may have started while it waited
    // for the URLs to answer.
    const failure =
      whyRefused(targets, pods, before, options) ??
      (await restartWorkers(context, input, { ...cluster, workers: before.length }))
    const record = await endCalls().catch((error: unknown) => Promise.reject(failure ?? error))
    const after = nodesByName(await listWorkers(client))
    const workers = [...nodesByName(before)].map(([name, node]) => ({
      name,
      restarted: currentBootId(after.get(name) ?? node) !== currentBootId(node),
    }))
    const result = judgeDrill({ ...options, targets, record, services, pods, budgets, workers })
    if (failure === undefined || record.events.length > 0) await printDrill(context, result, failure === undefined)
    if (failure !== undefined) throw failure
    return verdictOf(result)
  })
}

const listWorkers = async (client: KubeClient): Promise<Node[]> =>
  (await listNodes(client)).filter(({ metadata }) => metadata.labels?.[MACHINE_LABEL] === 'worker')

function requireUsable(workers: readonly Node[]): void {
  if (workers.length < 2)
    throw refusal(
      `the cluster has ${plural(workers.length, 'worker')}, so evicted pods would have no place`,
      'start it with --nodes 3',
    )
  // A cordoned node with Kobe's own taints or annotations is skipped here. It belongs to another drill or rollout,
  // which a later check reports more precisely.
  const name = workers.find((node) => node.spec?.unschedulable && !hasTraces(node))?.metadata.name
  if (name !== undefined) throw refusal(`${name} is cordoned`, `run \`kubectl uncordon ${name}\``)
}

function whyRefused(
  targets: readonly DrillTarget[],
  pods: readonly Pod[],
  workers: readonly Node[],
  { hasHost }: DrillOptions,
): UserError | undefined {
  const names = workers.map(({ metadata }) => metadata.name)
  const [why] = targets.flatMap((target) => whyUntested(target, pods, names, hasHost) ?? [])
  return why === undefined
    ? undefined
    : refusal(why, "run its pods on the workers; if they are an Ingress controller, add --header 'Host: NAME'")
}

function targetsOf({ urls, namespace }: DrillOptions, services: readonly Service[]): DrillTarget[] {
  return urls.map((url) => {
    const target = drillTarget(url, services, namespace)
    if (typeof target !== 'string') return target
    throw refusal(
      target,
      "write http://SERVICE.NAMESPACE:PORT/; for an Ingress, name its controller's Service, and add --header 'Host: NAME'",
    )
  })
}

/**
 * Makes the control node start calling the URLs, and returns a function that stops the calls and returns their record.
 * The control node also stops by itself if this process stops sending heartbeats.
 */
async function startCalls(
  { output, signal }: CommandContext,
  client: KubeClient,
  request: DrillRequest,
): Promise<() => Promise<DrillRecord>> {
  const path = `${NODE_API.drills}/${randomUUID()}`
  output.progress('checking that each URL answers')
  await client
    .raw('POST', path, request, { signal })
    .catch(refusedAs(REFUSED, 'remove that cause, and run the drill again'))
    .finally(output.progressDone)
  // A failed heartbeat is ignored. If too many fail, the cluster forgets the drill, and the final DELETE request reports that.
  const heartbeat = setInterval(() => client.raw('GET', path).catch(() => undefined), HEARTBEAT_MS).unref()
  return async () => {
    // The calls continue for the endpoint delay, so that the last endpoint changes reach kube-proxy while requests are still counted.
    await systemClock.after(request.endpointDelayMs + HEARTBEAT_MS, signal)
    clearInterval(heartbeat)
    return (await client.raw('DELETE', path).catch((error: unknown) => {
      if (!isKubeError(error, 'NotFound')) throw error
      throw new UserError('the drill has no result', {
        why: 'the cluster did not hear from this command for a while, and stopped calling the URLs',
        fix: 'run the drill again',
        exitCode: EXIT.operationFailed,
      })
    })) as DrillRecord
  }
}

/**
 * Refuses the drill if the plan shows that a drain would be blocked. That drain would otherwise run into its timeout,
 * which would look like a fault of the application.
 */
function requireUnblocked({ batches }: RolloutPlan, workers: number, isCareful: boolean): void {
  const blocked = batches
    .flatMap(({ nodes }) => nodes)
    .flatMap((node) => node.findings.filter(({ blocks }) => blocks).map((finding) => ({ node, finding })))
  if (blocked[0] === undefined) return
  const { node, finding } = blocked[0]
  const { pod, reason } = node.pods?.find((one) => one.verdict === 'DoesNotFit') ?? {}
  if (finding.kind !== 'NoRoom' || reason === undefined)
    throw refusal(
      `the drain of ${node.name} would fail: ${finding.message}`,
      finding.kind === 'ZeroBudget' && !isCareful
        ? 'let the budget allow an eviction; or set the start-first annotation and also add --careful, because a plain drill ignores that annotation, as `kubectl drain` does'
        : 'remove that cause, and run the drill again',
    )
  const more = workers + 2 > MAX_REAL_NODES ? 'run fewer replicas' : `start the cluster with --nodes ${workers + 2}`
  throw refusal(
    `the drain of ${node.name} would fail, because ${pod} has no other place: ${reason}`,
    `${more}; in this cluster, a claim ties its pod to one worker, so each replica with a claim needs a worker of its own`,
  )
}

/** Drains and restarts each worker. Returns the error, without throwing it, if the rollout does not finish, and otherwise undefined. */
async function restartWorkers(
  context: CommandContext,
  { options }: CommandInput,
  cluster: Pick<UserCluster, 'context'> & { readonly workers: number },
): Promise<unknown> {
  const kubeconfig = options.kubeconfig ? [`--kubeconfig=${options.kubeconfig}`] : []
  const rest = [
    process.execPath,
    LAUNCHER,
    'node',
    'power',
    'restart',
    '{node}',
    `--context=${cluster.context}`,
    ...kubeconfig,
  ]
  // The load balancer delay is 0, because no load balancer outside of the cluster sends requests to these nodes.
  const settings = { context: cluster.context, yes: true, reboots: true, loadBalancerDelay: '0s' }
  const input = { args: [], rest, options: { ...options, ...settings } }
  try {
    const request = parseRequest(input)
    await runRequest(context, input, {
      ...request,
      options: { ...request.options, drill: options.careful ? 'Careful' : 'Plain' },
      commandTitle: 'kobe node power restart',
      requireRunnable: (plan) => requireUnblocked(plan, cluster.workers, options.careful === true),
    })
    return undefined
  } catch (error) {
    if (!(error instanceof UserError && error.code === 'UnfinishedRun')) return error
    // The usual advice to resume, or to retry with `--node`, is replaced. A drill must always start over, because its
    // record of requests has to cover the whole rollout.
    const fix = `${context.signal.aborted ? '' : 'remove the cause, '}clean up with \`kobe node maintain --abort --yes\`, and run the drill again`
    return new UserError(error.message, {
      why: error.why,
      exitCode: error.exitCode,
      code: error.code,
      fix,
      cause: error,
    })
  }
}
