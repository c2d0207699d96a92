/**
 * The web page with 2,000 members and 5,000 nodes: the time to each first view in Chromium, the bytes that it takes, and what 100
 * open pages cost while nothing changes. The HTTP API and the node controllers are real, over generated objects in memory.
 * Arguments: the seconds of each idle measurement (default 60), and a folder for a screenshot of each view.
 */
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo, Socket } from 'node:net'
import { setTimeout as pause } from 'node:timers/promises'
import { gzipSync } from 'node:zlib'
import type { KubeObject, ResourceType } from '../src/api/resource.ts'
import { CLUSTER_VERBS } from '../src/api/v1alpha1/access-policy.ts'
import { CLUSTER_INSTANCES, MANAGED_CLUSTERS } from '../src/api/v1alpha1/resources.ts'
import { refOf } from '../src/kube/client/request-path.ts'
import { systemClock } from '../src/kube/clock.ts'
import { silentLog } from '../src/kube/log.ts'
import { readPage } from '../src/operator/read-page.ts'
import { launchBrowser } from '../test/support/harness/browser.ts'
import { createHttpWorld, TOKEN } from '../test/support/harness/http-world.ts'
import { startSyntheticCluster } from '../test/support/harness/synthetic-cluster.ts'
import { eventually } from '../test/support/run.ts'
import { summarize } from './support/statistics.ts'

const idleSeconds = Number(process.argv[2] ?? 60)
const screenshots = process.argv[3]
const [POOLS, MEMBERS, NODES, PAGES, RUNS] = [10, 2_000, 5_000, 100, 5]
const TARGETS = { firstViewMs: 1_000, transferredBytes: 1_000_000, compressedBytes: 150_000, corePercent: 5 }

console.error('generating the objects')
await using cleanup = new AsyncDisposableStack()
const cluster = cleanup.use(await startSyntheticCluster({ nodes: NODES, podsPerNode: 1, clock: systemClock }))
await eventually('the cluster is Running', 300_000, async () => (await cluster.cluster()).status?.state === 'Running')
// The pools lie in a store of their own, because the controllers of the cluster have no backend and would keep rewriting them.
const managed = await cluster.cluster()
const insight = { ...cluster.insight, nodes: () => cluster.insight.nodes(managed) }
const world = cleanup.use(await createHttpWorld({ deps: { insight, readPage, log: silentLog }, bare: true }))
const setStatus = (type: ResourceType<KubeObject>, object: KubeObject, status: unknown) =>
  world.kube.patch(type, refOf(object), { type: 'merge', body: { status } }, { subresource: 'status' })
await world.kube.create(MANAGED_CLUSTERS, { metadata: refOf(managed), spec: managed.spec })
await setStatus(MANAGED_CLUSTERS, managed, managed.status)
await world.policy('ci', TOKEN, { clusters: [{ names: ['*'], verbs: [...CLUSTER_VERBS] }] })
const size = MEMBERS / POOLS
const PHASES = ['Creating', 'Recycling', 'Leased', 'Leased', ...Array(6).fill('Ready')]
const [OLD_HASH, HASH] = ['0'.repeat(16), '1'.repeat(16)]
for (let pool = 0; pool < POOLS; pool += 1) {
  const status = { ready: size * 0.6, leased: size * 0.2, currentSpecHash: HASH }
  await world.pool(`team-${pool}`, { spec: { size: status.ready }, status })
  for (let index = 1; index <= size; index += 1) {
    const member = { phase: PHASES[index % PHASES.length], specHash: index < size / 2 ? OLD_HASH : HASH }
    await setStatus(CLUSTER_INSTANCES, await world.instance(`team-${pool}`, index), member)
  }
}
await world.synced()
await world.app.ready()

const sockets: Socket[] = []
const server = createServer(world.app.routing).on('connection', (socket) => sockets.push(socket))
await once(server.listen(0, '127.0.0.1'), 'listening')
cleanup.defer(() => server.close().closeAllConnections())
const endpoint = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
const written = () => sockets.reduce((sum, { bytesWritten }) => sum + bytesWritten, 0)

const browser = cleanup.adopt(await launchBrowser(), (it) => it.close())

/** Measures from the start of the navigation, with an empty cache, to the frame after all elements are there. */
async function firstView(view: string, selector: string, count: number) {
  console.error(`opening ${view || 'the login form'}`)
  const [times, bytes]: [number[], number[]] = [[], []]
  for (let run = 0; run < RUNS; run += 1) {
    await using context = await browser.newContext()
    const session = JSON.stringify({ token: TOKEN, identity: 'ci' })
    if (view !== '') await context.addInitScript(`sessionStorage.setItem('kobe.session', '${session}')`)
    await context.addInitScript(`window.drawn = new Promise((resolve) => {
      const look = () => document.querySelectorAll('${selector}').length < ${count}
        ? requestAnimationFrame(look) : requestAnimationFrame(() => resolve(performance.now()))
      look()
    })`)
    const [page, before] = [await context.newPage(), written()]
    await page.goto(`${endpoint}/#/${view}`)
    const late = pause(60_000, undefined, { ref: false }).then(() => Promise.reject(new Error(`${view} was not drawn`)))
    times.push(await Promise.race([page.evaluate<number>('drawn'), late]))
    bytes.push(written() - before)
    if (screenshots && run === RUNS - 1)
      await page.screenshot({ path: `${screenshots}/${view.replace('/', '-') || 'login'}.png` })
  }
  return { ms: summarize(times), transferredBytes: Math.max(...bytes) }
}

async function corePercent(what: string): Promise<number> {
  console.error(`${idleSeconds} s with ${what}`)
  const before = process.cpuUsage()
  await pause(idleSeconds * 1000)
  const { user, system } = process.cpuUsage(before)
  return Math.round((user + system) / idleSeconds / 100) / 100
}

/** Holds the stream of a page open. This process reads it too, which counts against the operator. */
async function openStream(query: string, signal: AbortSignal): Promise<void> {
  const headers = { authorization: `Bearer ${TOKEN}` }
  const response = await fetch(`${endpoint}/v1/overview/events?${query}`, { headers, signal })
  if (!response.ok) throw new Error(await response.text())
  response.body!.pipeTo(new WritableStream()).then(
    () => signal.aborted || Promise.reject(new Error('a stream has ended')),
    (error) => signal.aborted || Promise.reject(error),
  )
}

const reference = await firstView('', 'form', 1)
const views = {
  pools: await firstView('pools', '.tile[data-name]', MEMBERS),
  cluster: await firstView('clusters/demo', '.tiles .dot', NODES),
}
await browser.close()
const withoutPages = await corePercent('no page')
const { signal } = cleanup.adopt(new AbortController(), (it) => it.abort())
const queries = ['collections=pools,members', 'collections=clusters,operations,nodes,events&cluster=demo']
for (let page = 0; page < PAGES; page += 1) await openStream(queries[page % 2]!, signal)
await pause(5_000)
const withPages = await corePercent(`${PAGES} pages`)

const compressedBytes = gzipSync((await readPage())!).length
const result = {
  bench: 'page',
  members: MEMBERS,
  nodes: NODES,
  compressedBytes,
  firstView: { loginForm: reference, ...views },
  corePercent: { withoutPages, withPages },
}
console.log(JSON.stringify(result, null, 2))
const measured: typeof TARGETS = {
  firstViewMs: Math.max(views.pools.ms.p50, views.cluster.ms.p50),
  transferredBytes: Math.max(views.pools.transferredBytes, views.cluster.transferredBytes),
  compressedBytes,
  corePercent: withPages - withoutPages,
}
for (const name of Object.keys(TARGETS) as (keyof typeof TARGETS)[]) {
  if (measured[name] <= TARGETS[name]) continue
  console.error(`${name} is ${measured[name]}, above the target of ${TARGETS[name]}`)
  process.exitCode = 1
}
