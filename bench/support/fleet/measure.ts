/** Measures one run on one fleet, in the worker thread that this file is started as. It judges from the API alone. */

import { parentPort, workerData } from 'node:worker_threads'
import { NODES } from '../../../src/api/builtin/node.ts'
import { PODS } from '../../../src/api/builtin/pod.ts'
import { isReady, type Stored } from '../../../test/explore/clusters/api-server.ts'
import { isDaemon } from '../../../test/explore/clusters/course.ts'
import { FAILURES } from '../../../test/explore/clusters/scenario.ts'
import { scripted } from '../../../test/explore/clusters/tenants.ts'
import { summarize } from '../statistics.ts'
import { type Fleet, type FleetOptions, startFleet, WORKERS } from './fleet.ts'
import { WAYS } from './ways.ts'

export interface Job extends Omit<FleetOptions, 'operation'> {
  readonly way: keyof typeof WAYS
  /** On a changed node, the new pods of this workload crash, or those of all workloads never become Ready. */
  readonly breaks?: { readonly app: string } | 'readiness'
  readonly trace?: boolean
}

export interface Measured {
  readonly phase: string
  readonly message?: string
  readonly minutes: number
  /** How often a workload of two or more had no Ready pod, or a StatefulSet no majority. */
  readonly outages: number
  readonly evictionsPerPod: number
  readonly mostCordoned: number
  /** The median error of the estimated end once half of the nodes are done, in percent of the whole time. */
  readonly estimateErrorPercent?: number
  /** The minutes that one place spent on each step or wait, on average. */
  readonly minutesBy: Record<string, number>
  readonly changedNodes: number
  readonly brokenPods: number
}

const round = (value: number, digits = 1): number => Number(value.toFixed(digits))

function watchPods({ api, apps }: Fleet): { outages: number; evictions: number } {
  const seen = { outages: 0, evictions: 0 }
  const ready = new Map(apps.map(({ name }) => [name, new Set<string>()]))
  const note = (pod: Stored, isServing: boolean): void => {
    const app = apps.find(({ name }) => name === pod.metadata.labels?.app)
    const own = ready.get(app?.name ?? '')
    if (app === undefined || own === undefined) return
    const needed = app.kind === 'StatefulSet' ? 2 : 1
    if (isServing) own.add(pod.metadata.uid)
    else if (own.delete(pod.metadata.uid) && app.replicas > 1 && own.size === needed - 1) seen.outages += 1
  }
  for (const pod of api.all(PODS)) note(pod, true)
  api.listeners.push(({ type, object }) => {
    if (type === 'EVICTED') seen.evictions += Number(!isDaemon(object))
    else if (object.kind === 'Pod') note(object, type !== 'DELETED' && isReady(object))
  })
  return seen
}

function watchNodes({ api }: Fleet, breaks: Job['breaks']) {
  const seen = { changed: new Set<string>(), broken: new Set<string>(), mostCordoned: 0 }
  const bootIdOf = (node: Stored): string => node?.status?.nodeInfo?.bootID
  const annotations = scripted(breaks === 'readiness' ? { 'never-ready': 'true' } : FAILURES.crash)
  const isVictim = (pod: Stored): boolean =>
    breaks === 'readiness' ? !isDaemon(pod) : breaks !== undefined && pod.metadata.labels?.app === breaks.app
  api.listeners.push(({ type, object, old }) => {
    if (type !== 'MODIFIED') return
    if (object.kind === 'Node' && bootIdOf(object) !== bootIdOf(old)) seen.changed.add(object.metadata.name)
    if (object.kind === 'Node' && object.spec.unschedulable && !old.spec.unschedulable)
      seen.mostCordoned = Math.max(seen.mostCordoned, api.all(NODES).filter(({ spec }) => spec.unschedulable).length)
    if (object.kind !== 'Pod' || old.spec.nodeName || !seen.changed.has(object.spec.nodeName) || !isVictim(object))
      return
    seen.broken.add(object.metadata.uid)
    queueMicrotask(() => api.patch(PODS, object.metadata, { metadata: { annotations } }))
  })
  return seen
}

/** Returns what each place of `maxUnavailable` is used for. */
function usesOfPlaces({ nodes = [], counts, conditions }: Stored, places: number): string[] {
  const busy = nodes.map(({ step, message = '' }: Stored) =>
    /^trying|must stay Ready|yet to show/.test(message) ? 'Soaking' : step,
  )
  const isAtEnd = counts !== undefined && counts.outOfDate === counts.inFlight
  const idle = isAtEnd ? 'at the end' : counts?.done === 0 ? 'beside the first node' : conditions?.[0]?.reason
  return [...busy, ...Array.from({ length: Math.max(0, places - busy.length) }, () => `free: ${idle}`)]
}

async function measure({ way, breaks, trace, ...options }: Job): Promise<Measured> {
  const fleet = await startFleet({ ...options, operation: way === 'rotation' ? 'rotation' : 'maintain' })
  const { api, clock, places } = fleet
  const podCount = api.all(PODS).filter((pod) => !isDaemon(pod)).length
  const pods = watchPods(fleet)
  const nodes = watchNodes(fleet, breaks)
  const estimates: number[] = []
  const minutesBy: Record<string, number> = {}
  const began = clock.now()
  let last = { at: began, message: '' }
  const { phase, message } = await WAYS[way](fleet, (status) => {
    if (status.eta && status.counts.done >= WORKERS / 2) estimates.push(Date.parse(status.eta))
    for (const use of status.phase ? usesOfPlaces(status, places) : [])
      minutesBy[use] = (minutesBy[use] ?? 0) + (clock.now() - last.at) / places / 60_000
    if (trace && status.message !== last.message)
      console.error(`${Math.round((clock.now() - began) / 1000)}s ${status.message}`)
    last = { at: clock.now(), message: status.message }
  })
  const tookMs = clock.now() - began
  const errors = estimates.map((at) => (100 * Math.abs(at - clock.now())) / tookMs)
  return {
    ...{ phase, ...(phase !== 'Succeeded' && { message }), minutes: round(tookMs / 60_000) },
    ...{
      outages: pods.outages,
      evictionsPerPod: round(pods.evictions / podCount, 2),
      mostCordoned: nodes.mostCordoned,
    },
    ...(errors.length > 0 && { estimateErrorPercent: summarize(errors).p50 }),
    minutesBy: Object.fromEntries(
      Object.entries(minutesBy).flatMap(([use, minutes]) => (minutes < 0.1 ? [] : [[use, round(minutes)]])),
    ),
    ...{ changedNodes: nodes.changed.size, brokenPods: nodes.broken.size },
  }
}

parentPort?.postMessage(await measure(workerData as Job))
