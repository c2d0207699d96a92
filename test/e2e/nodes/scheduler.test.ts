/** Kobe's verdicts beside those of the real kube-scheduler. Kobe judges the objects as its caches hold them: trimmed. */
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { NODES } from '../../../src/api/builtin/node.ts'
import { PODS, type TrimmedPod } from '../../../src/api/builtin/pod.ts'
import { createSchedulingReader } from '../../../src/controllers/cluster/read-scheduling.ts'
import { trimNode } from '../../../src/controllers/cluster/trim.ts'
import { createPodTrimmer } from '../../../src/controllers/cluster/trim-pod.ts'
import { checkFor } from '../../../src/core/placement/filters.ts'
import type { SchedulingFacts } from '../../../src/core/placement/model.ts'
import { judgePod, schedulingFailureOf } from '../../../src/core/placement/pending-pods.ts'
import { placePods } from '../../../src/core/placement/place-pods.ts'
import { snapshotOf } from '../../../src/core/placement/snapshot.ts'
import type { KubeClient } from '../../../src/kube/client/client.ts'
import { createKubeClient } from '../../../src/kube/client/kube-client.ts'
import { systemClock } from '../../../src/kube/clock.ts'
import { listInPages } from '../../../src/kube/list-in-pages.ts'
import { LEAVING, RULES, SHARED_OBJECTS, SUBJECT, schedulingCase } from '../../support/fixtures/scheduling-cases.ts'
import { type RealPair, startRealPair } from '../../support/harness/real-pair.ts'
import { eventually, type Running, start } from '../../support/run.ts'
import { say } from '../../support/say.ts'

const FIRST_SEED = Number(process.env['KOBE_FIRST_SEED'] ?? 1)
const CASES = Array.from({ length: 300 }, (_unused, at) => schedulingCase(FIRST_SEED + at))

const COLLECTIONS: Readonly<Record<string, string>> = {
  CSINode: '/apis/storage.k8s.io/v1/csinodes',
  RuntimeClass: '/apis/node.k8s.io/v1/runtimeclasses',
  PriorityClass: '/apis/scheduling.k8s.io/v1/priorityclasses',
}

function create(client: KubeClient, object: { kind: string; metadata: { namespace?: string } }): Promise<unknown> {
  const scope = object.metadata.namespace === undefined ? '' : `/namespaces/${object.metadata.namespace}`
  return client.raw('POST', COLLECTIONS[object.kind] ?? `/api/v1${scope}/${object.kind.toLowerCase()}s`, object)
}

/** The node, or why there is none. */
type Decision = { readonly node: string } | { readonly message: string; readonly preempts: boolean }

/** The first decision about each subject: one that preempts is bound later. */
async function decisionsAfter(client: KubeClient, begin: () => void): Promise<Map<string, Decision>> {
  const fieldSelector = `metadata.name=${SUBJECT}`
  const { resourceVersion } = await client.list(PODS, { fieldSelector, limit: 1 })
  const decisions = new Map<string, Decision>()
  begin()
  const signal = AbortSignal.timeout(240_000)
  for await (const { object } of client.watch(PODS, { fieldSelector, resourceVersion, signal })) {
    const pod = object as TrimmedPod
    const { namespace = '' } = pod.metadata
    const message = schedulingFailureOf(pod)
    if (decisions.has(namespace)) continue
    if (pod.spec?.nodeName) decisions.set(namespace, { node: pod.spec.nodeName })
    else if (message) decisions.set(namespace, { message, preempts: 'nominatedNodeName' in (pod.status ?? {}) })
    if (decisions.size === CASES.length) break
  }
  expect(decisions.size).toBe(CASES.length)
  return decisions
}

/** Kobe names each taint. The scheduler counts them together, so that a pod's owner learns nothing about the nodes. */
function withoutTaintNames(reason = ''): string {
  const [head, list = ''] = reason.split(/(?<=available): /)
  const { named = [], other = [] } = Object.groupBy(list.split(', '), (one) => (one.includes('{') ? 'named' : 'other'))
  const tainted = named.reduce((sum, one) => sum + Number.parseInt(one, 10), 0)
  const counted = tainted === 0 ? [] : [`${tainted} node(s) had untolerated taint(s)`]
  return `${head}: ${[...other, ...counted].toSorted().join(', ')}`
}

describe('beside the real scheduler', () => {
  let pair: RealPair
  let scheduler: Running | undefined
  let facts: SchedulingFacts
  let results: ReturnType<typeof resultOf>[]

  function resultOf({ id, rule }: (typeof CASES)[number], real: Decision, beforeDrain: SchedulingFacts) {
    const pod = facts.pods.find(({ metadata }) => metadata.namespace === id && metadata.name === SUBJECT)!
    const leaving = `${id}-${LEAVING}`
    const [placed] = placePods(beforeDrain, { leaving: [leaving] })
    return { id, rule, real, pod, pending: judgePod(facts, pod), placed: placed! }
  }

  beforeAll(async () => {
    pair = await startRealPair({ flags: ['--disable-admission-plugins=ServiceAccount,TaintNodesByCondition'] })
    const program = join(pair.assets, 'kube-scheduler')
    if (!existsSync(program)) throw new Error(`there is no ${program}: run \`npm run assets\``)
    const client = createKubeClient({ kubeconfig: readFileSync(pair.kubeconfigPath, 'utf8') })
    for (const object of SHARED_OBJECTS) await create(client, object)
    // Admission reads the classes from a cache.
    const probe = { containers: [{ name: 'main', image: 'app' }], priorityClassName: 'polite' }
    await eventually('the classes are known', 30_000, () =>
      client.raw('POST', '/api/v1/namespaces/default/pods?dryRun=All', { metadata: { name: 'probe' }, spec: probe }),
    )
    const queue = CASES.values()
    await Promise.all(
      Array.from({ length: 8 }, async () => {
        for (const { objects } of queue) for (const object of objects) await create(client, object)
      }),
    )
    const pods = await listInPages(client, PODS, createPodTrimmer())
    const listed = await createSchedulingReader({ client, clock: systemClock, watch: () => () => undefined }).all(
      pods,
      { fresh: true, isHeld: false },
    )
    facts = { ...listed, nodes: await listInPages(client, NODES, trimNode), pods, budgets: [], daemonSets: [] }
    const onLeavingNode = (pod: TrimmedPod): TrimmedPod => ({
      ...pod,
      spec: { nodeName: `${pod.metadata.namespace}-${LEAVING}`, ...pod.spec },
    })
    const beforeDrain = { ...facts, pods: pods.map(onLeavingNode) }
    // It starts last, so its caches hold every object before its first decision.
    const decisions = await decisionsAfter(client, () => {
      scheduler = start(program, [`--kubeconfig=${pair.kubeconfigPath}`, '--secure-port=0', '--leader-elect=false'])
    })
    results = CASES.map((one) => resultOf(one, decisions.get(one.id)!, beforeDrain))
    client.close()
  }, 600_000)

  afterAll(async () => {
    scheduler?.child.kill('SIGKILL')
    await scheduler?.exited
    await pair?.stop()
  })

  test('a pod fits exactly if the scheduler binds it, and is unknown only if it preempts', () => {
    const expected = (real: Decision) => ('node' in real ? 'Fits' : real.preempts ? 'Unknown' : 'DoesNotFit')
    const wrong = results.filter(({ real, pending }) => pending.verdict !== expected(real))
    expect(wrong.map(({ id, rule, real, pending }) => ({ id, rule, real, pending }))).toEqual([])
    const counts = [...Map.groupBy(results, ({ pending }) => pending.verdict)]
    say(`${results.length} cases agree: ${counts.map(([verdict, all]) => `${all.length} ${verdict}`).join(', ')}`)
    expect(results.filter(({ pending }) => pending.verdict === 'Unknown').length).toBeLessThan(CASES.length / 10)
  })

  test('the verdict is the same before the pod is evicted', () => {
    // The scheduler decided while the cordoned node was still there, which is when a pod that waits has no place.
    const duringDrain = (verdict: string) => (verdict === 'Waits' ? 'DoesNotFit' : verdict)
    const wrong = results.filter(({ placed, pending }) => duringDrain(placed.verdict) !== pending.verdict)
    expect(wrong.map(({ id, placed, pending }) => ({ id, placed, pending }))).toEqual([])
  })

  test('the node that the scheduler chose passes the filters', () => {
    const snapshot = snapshotOf(facts)
    const rejected = results.filter(
      ({ real, pod }) => 'node' in real && checkFor(pod, snapshot)(snapshot.host(real.node)!) !== undefined,
    )
    expect(rejected.map(({ id }) => id)).toEqual([])
  })

  test("the reasons and their counts are the scheduler's", () => {
    // If a pod or its volume names nodes, the scheduler does not look at the others.
    const compared = results.flatMap(({ id, real, pending }) =>
      'message' in real && !real.preempts && !real.message.includes('satisfy plugin(s)')
        ? {
            id,
            theirs: real.message.replace(/\. (no new claims to deallocate, )?preemption: .*$/, ''),
            ours: withoutTaintNames(pending.reason),
          }
        : [],
    )
    expect(compared.filter(({ theirs, ours }) => theirs !== ours)).toEqual([])
    expect(compared.length).toBeGreaterThan(CASES.length / 4)
  })

  test.for(Object.keys(RULES))('the cases about %s have both verdicts', (name) => {
    const verdicts = results.filter(({ rule }) => rule === name).map(({ pending }) => pending.verdict)
    expect(verdicts).toEqual(expect.arrayContaining(['Fits', 'DoesNotFit']))
  })
})
