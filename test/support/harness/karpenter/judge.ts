/**
 * Measures a move from a watch of the nodes and of the pods in `default`, whose label `app` names their workload.
 * It imports nothing from src, so that a mistake of Kobe's cannot hide itself.
 */
import { once } from 'node:events'
import type { IncomingMessage } from 'node:http'
import { get } from 'node:https'
import { createInterface } from 'node:readline'
import { json } from 'node:stream/consumers'

interface Server {
  readonly url: string
  readonly token: string
  readonly caPem: string
}

interface Watched {
  readonly metadata: { uid: string; labels?: Record<string, string>; deletionTimestamp?: string }
  readonly spec: { nodeName?: string }
  readonly status?: { conditions?: { type: string; status: string; reason?: string }[] }
}

export interface WorkloadFigures {
  /** The time without a pod that is Ready and not terminating. */
  readonly downSeconds: number
  /** The number of new pods that were bound to a node. */
  readonly moves: number
  readonly evictions: number
  /** The number of pods for which the scheduler found no node at some time. */
  readonly podsWithoutRoom: number
}

export interface Verdict {
  readonly workloads: Readonly<Record<string, WorkloadFigures>>
  /** The largest number of Karpenter's nodes at one time, including those that are cordoned. */
  readonly maxMachines: number
}

export interface Judge extends AsyncDisposable {
  /** Returns the figures since the start. @throws Error if a watch has ended, because they would then be too good */
  verdict(): Verdict
}

const hasCondition = (pod: Watched, type: string, status: string, reason?: string): boolean =>
  (pod.status?.conditions ?? []).some(
    (one) => one.type === type && one.status === status && (reason === undefined || one.reason === reason),
  )

function createTally(firstPods: readonly Watched[]) {
  const serves = (pod: Watched): boolean => hasCondition(pod, 'Ready', 'True') && !pod.metadata.deletionTimestamp
  const first = new Set(firstPods.map(({ metadata }) => metadata.uid))
  const serving = new Set(firstPods.filter(serves).map(({ metadata }) => metadata.uid))
  const moved = new Set<string>()
  const evicted = new Set<string>()
  const withoutRoom = new Set<string>()
  let downMs = 0
  let lastEventAt = performance.now()
  const downMsAt = (now: number): number => downMs + (serving.size === 0 ? now - lastEventAt : 0)
  return {
    note(pod: Watched, isGone: boolean): void {
      const now = performance.now()
      downMs = downMsAt(now)
      lastEventAt = now
      const { uid } = pod.metadata
      if (serves(pod) && !isGone) serving.add(uid)
      else serving.delete(uid)
      if (pod.spec.nodeName && !first.has(uid)) moved.add(uid)
      if (hasCondition(pod, 'DisruptionTarget', 'True', 'EvictionByEvictionAPI')) evicted.add(uid)
      if (hasCondition(pod, 'PodScheduled', 'False', 'Unschedulable')) withoutRoom.add(uid)
    },
    figures: (): WorkloadFigures => ({
      // Rounding up keeps the shortest outage from being reported as none.
      downSeconds: Math.ceil(downMsAt(performance.now()) / 100) / 10,
      moves: moved.size,
      evictions: evicted.size,
      podsWithoutRoom: withoutRoom.size,
    }),
  }
}

/** Resolves when both lists are read. The watches start from those lists, so they miss no later change. */
export async function startJudge({ url, token, caPem }: Server): Promise<Judge> {
  const stop = new AbortController()
  let failure: unknown

  async function open(path: string): Promise<IncomingMessage> {
    const request = get(url + path, { ca: caPem, headers: { authorization: `Bearer ${token}` }, signal: stop.signal })
    request.on('error', (error) => (failure ??= error))
    const [response] = (await once(request, 'response')) as [IncomingMessage]
    if (response.statusCode !== 200) throw new Error(`${path} has answered with ${response.statusCode}`)
    return response
  }
  const list = async (path: string) =>
    (await json(await open(path))) as { items: Watched[]; metadata: { resourceVersion: string } }
  async function follow(path: string, from: string, note: (object: Watched, isGone: boolean) => void): Promise<void> {
    try {
      for await (const line of createInterface({ input: await open(`${path}&watch=true&resourceVersion=${from}`) })) {
        const { type, object } = JSON.parse(line)
        if (type === 'ERROR') throw new Error(line)
        note(object, type === 'DELETED')
      }
      throw new Error(`the server has closed ${path}`)
    } catch (error) {
      failure ??= error
    }
  }

  const podsPath = '/api/v1/namespaces/default/pods?labelSelector=app'
  const nodesPath = '/api/v1/nodes?labelSelector=karpenter.sh/nodepool'
  const [pods, nodes] = await Promise.all([list(podsPath), list(nodesPath)])
  const appOf = (pod: Watched): string => pod.metadata.labels?.['app'] ?? ''
  const tallies = new Map([...Map.groupBy(pods.items, appOf)].map(([app, first]) => [app, createTally(first)]))
  const machines = new Set(nodes.items.map(({ metadata }) => metadata.uid))
  let maxMachines = machines.size
  const watches = [
    follow(podsPath, pods.metadata.resourceVersion, (pod, isGone) => tallies.get(appOf(pod))?.note(pod, isGone)),
    follow(nodesPath, nodes.metadata.resourceVersion, ({ metadata }, isGone) => {
      if (isGone) machines.delete(metadata.uid)
      else machines.add(metadata.uid)
      maxMachines = Math.max(maxMachines, machines.size)
    }),
  ]
  return {
    verdict() {
      if (failure !== undefined) throw new Error("one of the judge's watches has ended", { cause: failure })
      return { workloads: Object.fromEntries([...tallies].map(([app, tally]) => [app, tally.figures()])), maxMachines }
    },
    async [Symbol.asyncDispose]() {
      stop.abort()
      await Promise.all(watches)
    },
  }
}
