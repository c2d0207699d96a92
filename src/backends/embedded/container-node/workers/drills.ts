/**
 * Implements the control node's part of `kobe node drill`. It keeps calling the application's URLs, and records failed
 * requests and evictions on the same clock.
 */

import http from 'node:http'
import https from 'node:https'
import { finished } from 'node:stream/promises'
import { setTimeout as pause } from 'node:timers/promises'
import type { Pod } from '../../../../api/builtin/pod.ts'
import type { Calls, DrillRecord, DrillRequest, PodTimes } from '../../../../api/node-api.ts'
import { hasReadyCondition } from '../../../../api/node-facts.ts'
import { codeOf } from '../../../../base/error-code.ts'
import { errorMessage } from '../../../../base/error-message.ts'
import type { Informer } from '../../../../kube/cache/informer.ts'
import { objectKey } from '../../../../kube/object-key.ts'

/**
 * The address from which a drill calls. No NetworkPolicy blocks it, because it stands for the application's users, whom
 * a policy lets in through a proxy or a load balancer that the test cluster does not have.
 */
export const DRILL_ADDRESS = '10.245.0.1'

const CALL_EVERY_MS = 40
const CALL_TIMEOUT_MS = 5_000
/**
 * The time within which each URL must answer `STEADY_ANSWERS` requests in a row before the drill starts. It allows for
 * a Service that was just installed.
 */
const WARM_UP_MS = 15_000
const STEADY_ANSWERS = 25
/** Failed requests that are at most this far apart count as one outage. */
const OUTAGE_GAP_MS = 1_500
/** A drill ends if it is not renewed for this long, which happens when its command has been killed. */
const ABANDONED_MS = 10_000

type Target = DrillRequest['targets'][number]

interface Drill {
  readonly id: string
  readonly request: DrillRequest
  readonly events: DrillRecord['events']
  /** The times at which each pod became Ready and was evicted, keyed by the pod's UID. */
  readonly pods: Map<string, PodTimes>
  readonly elapsedMs: () => number
  readonly ending: AbortController
  readonly abandonment: NodeJS.Timeout
}

export class Drills {
  readonly #pods: Informer<Pod>
  #current: Drill | undefined
  #calls: Promise<Calls>[] = []

  constructor(pods: Informer<Pod>) {
    this.#pods = pods
    pods.on(({ object }) => this.#current && notePod(this.#current, object))
  }

  get endpointDelayMs(): number {
    return this.#current?.request.endpointDelayMs ?? 0
  }

  notePowerCut(node: string): void {
    this.#current?.events.push({ atMs: this.#current.elapsedMs(), node })
  }

  /** Starts a drill once all of its URLs answer reliably. Returns the reason if the drill is refused. */
  async start(id: string, request: DrillRequest): Promise<string | undefined> {
    const problems = await Promise.all(request.targets.map((target) => whyUnsteady(target, request)))
    if (this.#current) return `another drill is running; one that was killed ends within ${ABANDONED_MS / 1000} s`
    if (problems.some(Boolean)) return problems.filter(Boolean).join('; ')
    const startedAt = performance.now()
    const drill: Drill = {
      id,
      request,
      events: [],
      pods: new Map(),
      elapsedMs: () => Math.round(performance.now() - startedAt),
      ending: new AbortController(),
      abandonment: setTimeout(() => this.end(), ABANDONED_MS),
    }
    for (const pod of this.#pods.list()) notePod(drill, pod)
    this.#current = drill
    this.#calls = request.targets.map((target) => keepCalling(target, drill))
    return undefined
  }

  /** Restarts the timer that ends an abandoned drill. Returns false if no drill with this ID is running. */
  renew(id: string): boolean {
    if (this.#current?.id !== id) return false
    this.#current.abandonment.refresh()
    return true
  }

  async end(): Promise<DrillRecord> {
    const { events = [], pods, ending, abandonment } = this.#current ?? {}
    this.#current = undefined
    clearTimeout(abandonment)
    ending?.abort()
    return { calls: await Promise.all(this.#calls), events, pods: [...(pods?.values() ?? [])] }
  }
}

/** Records when a pod becomes Ready or is evicted. A pod that was already terminating when the drill started does not count as evicted. */
function notePod({ pods, events, elapsedMs }: Drill, pod: Pod): void {
  const { uid, namespace, labels, deletionTimestamp } = pod.metadata
  const node = pod.spec.nodeName
  if (deletionTimestamp === undefined) {
    const times = pods.getOrInsert(uid, { namespace, labels })
    if (hasReadyCondition(pod)) times.readyAtMs ??= elapsedMs()
    return
  }
  const times = pods.get(uid)
  if (times === undefined || node === undefined || times.evictedAtMs !== undefined) return
  times.evictedAtMs = elapsedMs()
  events.push({ atMs: times.evictedAtMs, node, pod: objectKey(pod) })
}

async function whyUnsteady(target: Target, request: DrillRequest): Promise<string | undefined> {
  const deadline = performance.now() + WARM_UP_MS
  for (;;) {
    const round = Array.from({ length: STEADY_ANSWERS }, (_, at) =>
      pause(at * CALL_EVERY_MS).then(() => call(target, request)),
    )
    const errors = (await Promise.all(round)).filter(Boolean)
    if (errors.length === 0) return undefined
    if (performance.now() > deadline)
      return `${target.url} fails ${errors.length} of ${STEADY_ANSWERS} requests already: ${errors[0]}`
  }
}

/**
 * Calls a URL at a fixed rate until the drill ends. A request does not wait for earlier ones, because real users do not
 * wait for each other either.
 */
async function keepCalling(target: Target, { request, ending, elapsedMs }: Drill): Promise<Calls> {
  const calls: Calls = { url: target.url, requests: 0, longestPauseMs: 0, outages: [] }
  let recorded: Promise<unknown> = Promise.resolve()
  while (!ending.signal.aborted) {
    const atMs = elapsedMs()
    calls.requests += 1
    const failure = call(target, request).then((error) => error && { atMs, seenAtMs: elapsedMs(), error })
    recorded = Promise.all([failure, recorded]).then(([failed]) => failed && addFailure(calls, failed))
    await pause(CALL_EVERY_MS)
    calls.longestPauseMs = Math.max(calls.longestPauseMs, elapsedMs() - atMs)
  }
  await recorded
  return calls
}

interface Failure {
  readonly atMs: number
  readonly seenAtMs: number
  readonly error: string
}

function addFailure({ outages }: Calls, { atMs, seenAtMs, error }: Failure): void {
  const last = outages.at(-1)
  if (last === undefined || atMs - last.toMs > OUTAGE_GAP_MS) {
    outages.push({ fromMs: atMs, toMs: atMs, seenAtMs, failed: 1, errors: [error] })
    return
  }
  last.toMs = atMs
  last.seenAtMs = Math.min(last.seenAtMs, seenAtMs)
  last.failed += 1
  if (!last.errors.includes(error)) last.errors.push(error)
}

/**
 * The source ports that a drill's requests use in rotation. The kernel remembers for two minutes which pod an
 * unanswered connection was sent to, and sends a later connection from the same port there too. Left to itself, the
 * kernel may reuse a port within seconds. These ports lie below the NodePorts and the kernel's ephemeral range.
 */
const SOURCE_PORTS = { first: 11_000, count: 19_000 }
let usedPorts = 0

const ERRORS: Readonly<Record<string, string>> = {
  ECONNREFUSED: 'connection refused',
  ECONNRESET: 'connection reset',
  EHOSTUNREACH: 'no route to the pod',
}

/**
 * Sends one request, and returns a description of the error if it fails. Each request has its own connection, so that
 * kube-proxy chooses a pod for each.
 */
async function call(target: Target, request: DrillRequest): Promise<string | undefined> {
  const { url, address } = target
  const localPort = SOURCE_PORTS.first + (usedPorts++ % SOURCE_PORTS.count)
  const signal = AbortSignal.timeout(CALL_TIMEOUT_MS)
  try {
    const { protocol, host } = new URL(url)
    // The server's certificate is not verified, because a test installation seldom has one that could be.
    const options = {
      hostname: address,
      localAddress: DRILL_ADDRESS,
      localPort,
      headers: { host, ...request.headers },
      agent: false,
      rejectUnauthorized: false,
      signal,
    }
    const status = await new Promise<number>((resolve, reject) => {
      const onResponse = (response: http.IncomingMessage): unknown =>
        finished(response.resume()).then(() => resolve(response.statusCode ?? 0), reject)
      const { get } = protocol === 'https:' ? https : http
      get(url, options, onResponse).on('error', reject)
    })
    return status < 400 ? undefined : `HTTP ${status}`
  } catch (error) {
    if (codeOf(error) === 'EADDRINUSE') return await call(target, request)
    if (signal.aborted) return `no answer within ${CALL_TIMEOUT_MS / 1000} s`
    return ERRORS[codeOf(error)] ?? errorMessage(error)
  }
}
