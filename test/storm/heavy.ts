/** Sends heavy requests one at a time, and measures how long a second client waits while it keeps reading a small object. */
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { eventually } from '../support/run.ts'
import { StormClient } from './client.ts'
import type { HeavyRequest, Preparation } from './heavy-objects.ts'
import { HEAVY_REQUESTS } from './heavy-requests.ts'
import type { Outcome, Surroundings } from './part.ts'
import { ServerProcess } from './server.ts'

const MAX_WAIT_MS = 250
const MAX_REFUSAL_BYTES = 4 * 1024 * 1024
const PROBE = '/api/v1/namespaces/default'
const PROBE_PAUSE_MS = 2

export interface Measurement {
  readonly name: string
  /** The server's CPU time during the slowest probe. Other programs on the machine add little to it. */
  readonly waitMs: number
  /** The wall-clock time of the slowest probe. */
  readonly wallMs: number
}

export interface HeavyReport extends Omit<Outcome, 'summary'> {
  readonly measurements: readonly Measurement[]
}

export async function heavy(surroundings: Surroundings): Promise<Outcome> {
  const { measurements, wrong, peakMiB } = await runHeavy(surroundings, HEAVY_REQUESTS.slice(0, surroundings.rounds))
  const longest = (key: 'waitMs' | 'wallMs') => Math.max(...measurements.map((measurement) => measurement[key]))
  const slow = measurements
    .filter(({ waitMs }) => waitMs > MAX_WAIT_MS)
    .map(({ name, waitMs }) => `${name}: the other client waited ${waitMs} ms; the limit is ${MAX_WAIT_MS} ms`)
  const wait = `${longest('waitMs')} ms of server time (${longest('wallMs')} ms by the clock)`
  const summary = `${measurements.length} requests, longest wait of the other client ${wait}`
  return { summary, wrong: [...wrong, ...slow], peakMiB }
}

/** Checks the responses. The caller checks the timings. */
export async function runHeavy(
  { pki, folder, say }: Surroundings,
  requests: readonly HeavyRequest[],
): Promise<HeavyReport> {
  const server = new ServerProcess()
  const url = await server.start({ pki, storage: { type: 'sqlite', path: join(folder, 'heavy.db') } })
  const [client, other] = [new StormClient(url, pki.caCert), new StormClient(url, pki.caCert)]
  const prepared = new Set<Preparation | undefined>()
  const measurements: Measurement[] = []
  const wrong: string[] = []
  try {
    await other.require('GET', PROBE)
    for (const request of requests) {
      const { name, needs } = request
      if (!prepared.has(needs)) await prepare(client, needs?.() ?? [])
      prepared.add(needs)
      const sent = send(client, request)
      const [problem, wait] = await Promise.all([sent, probeUntil(sent, other, server)])
      if (problem !== undefined) wrong.push(`${name}: ${problem}`)
      measurements.push({ name, ...wait })
      say(`  ${String(wait.waitMs).padStart(5)} ms  ${name}`)
    }
    return { measurements, wrong: [...wrong, ...server.reported], peakMiB: server.memory().peak }
  } finally {
    await Promise.all([client.close(), other.close(), server.kill()])
  }
}

async function prepare(client: StormClient, requests: Iterable<HeavyRequest>): Promise<void> {
  for (const { method, path, makeBody } of requests) await client.require(method, path, { body: makeBody?.() })
}

/** Resolves to what is wrong with the response, if anything. */
async function send(client: StormClient, request: HeavyRequest): Promise<string | undefined> {
  const { method, path, headers, refused } = request
  const { status, bytes } = await client.discard(method, path, { headers, body: request.makeBody?.() })
  if (refused === undefined ? status >= 300 : status !== refused) return `answered ${status}`
  if (refused !== undefined && bytes > MAX_REFUSAL_BYTES) return `refused with an answer of ${bytes} bytes`
  if (request.cascades)
    await eventually(`the end of ${path}`, 300_000, async () => (await client.send('GET', path)).status === 404)
  return undefined
}

async function probeUntil(
  end: Promise<unknown>,
  client: StormClient,
  server: ServerProcess,
): Promise<Omit<Measurement, 'name'>> {
  const ended = end.then(() => true)
  const serverTime = () => server.mainThread()?.ran ?? performance.now()
  const longest = { waitMs: 0, wallMs: 0 }
  do {
    const [ran, began] = [serverTime(), performance.now()]
    await client.require('GET', PROBE)
    longest.waitMs = Math.max(longest.waitMs, Math.round(serverTime() - ran))
    longest.wallMs = Math.max(longest.wallMs, Math.round(performance.now() - began))
  } while (!(await Promise.race([ended, delay(PROBE_PAUSE_MS, false)])))
  return longest
}
