/** The health scripts for Argo CD, in a real Lua, over what a running Kobe wrote. The tests share one demo, and run in order. */

import { afterAll, afterEach, beforeAll, describe, expect, test } from 'vitest'
import { findCondition } from '../../../src/api/builtin/common.ts'
import { CONFIG_MAPS } from '../../../src/api/builtin/core.ts'
import { PODS } from '../../../src/api/builtin/pod.ts'
import type { ClusterPool } from '../../../src/api/v1alpha1/cluster-pool.ts'
import type { ManagedCluster } from '../../../src/api/v1alpha1/managed-cluster.ts'
import type { NodeOperation } from '../../../src/api/v1alpha1/node-operation.ts'
import { CLUSTER_POOLS, MANAGED_CLUSTERS, NODE_OPERATIONS } from '../../../src/api/v1alpha1/resources.ts'
import { createInformer } from '../../../src/kube/cache/informer.ts'
import { CLOUD_ANNOTATIONS } from '../../../src/providers/simulated/script.ts'
import { type KStatus, kstatus } from '../../support/checks/kstatus.ts'
import { breakNodes } from '../../support/fixtures/demo-workloads.ts'
import { type FastDemo, PATIENCE_MS, startFastDemo } from '../../support/harness/fast-demo.ts'
import { blocksOf, commandsIn } from '../../support/harness/manual.ts'
import { manifestOf, namespace, poolManifest, shop } from '../../support/harness/revisions-world.ts'
import { TOOL_PATH } from '../../support/harness/shell.ts'
import { needs } from '../../support/needs.ts'
import { kubectl, ok, ROOT, until } from '../../support/run.ts'
import { type Health, runScript } from './run-script.ts'

type Judged = ClusterPool | ManagedCluster | NodeOperation

const ARGOCD_CM = { namespace: 'argocd', name: 'argocd-cm' }

/** kstatus has no word for Suspended. It sees such an object as in progress, or as current if a pause holds nothing back. */
const AGREEING: Readonly<Record<KStatus, readonly string[]>> = {
  Current: ['Healthy', 'Suspended'],
  InProgress: ['Progressing', 'Suspended'],
  Failed: ['Degraded'],
  Terminating: ['Progressing'],
  NotFound: [],
}

const health = (status: string, message: RegExp): Health => ({ status, message: expect.stringMatching(message) })
const reasonOf = ({ status }: Judged, type: string): string | undefined =>
  findCondition(status?.conditions, type)?.reason
const isObserved = ({ metadata, status }: Judged): boolean => status?.observedGeneration === metadata.generation
const isCurrent = (object: Judged): boolean => kstatus(object) === 'Current'

const cleanup = new AsyncDisposableStack()
let demo: FastDemo
let settings: Readonly<Record<string, string>>
/** Every version of every object since the last test ended, so that no short state is missed. */
const versions: Judged[] = []

const scriptOf = ({ kind }: Judged): string => settings[`resource.customizations.health.kobe.kunobi.ninja_${kind}`]!
const judge = (object: Judged): Promise<Health> => runScript(scriptOf(object), object)
const host = (...args: string[]): Promise<string> => kubectl(demo.kobe.hostKubeconfig, args, { env: demo.kobe.env })

/** Waits for a version of the named object that passes the check, and returns the first such version. */
const seen = <T extends Judged>(name: string, check: (object: T) => unknown): Promise<T> =>
  until(
    `${name} passes ${check}`,
    () => (versions as T[]).find((one) => one.metadata.name === name && check(one)),
    60_000,
  )

async function recordVersions(): Promise<void> {
  const { signal } = cleanup.adopt(new AbortController(), (it) => it.abort())
  for (const informer of [
    createInformer(demo.client, CLUSTER_POOLS),
    createInformer(demo.client, MANAGED_CLUSTERS),
    createInformer(demo.client, NODE_OPERATIONS),
  ]) {
    informer.on(({ object }: { object: Judged }) => versions.push(object))
    await informer.start(signal)
  }
}

/** The scripts are read back from the ConfigMap, so the tests also cover the manual's command and the keys of the patch. */
async function installScripts(): Promise<void> {
  await host('create', 'namespace', ARGOCD_CM.namespace)
  await host('-n', ARGOCD_CM.namespace, 'create', 'configmap', ARGOCD_CM.name, '--from-literal=admin.enabled=false')
  const env = { ...demo.kobe.env, KUBECONFIG: demo.kobe.hostKubeconfig, PATH: TOOL_PATH }
  for (const command of blocksOf('docs/reference/argo-cd.md').flatMap(commandsIn))
    await ok('sh', ['-c', command], { cwd: ROOT, env })
  settings = (await demo.client.get(CONFIG_MAPS, ARGOCD_CM)).data ?? {}
}

const createPool = (name: string, spec: object): Promise<ClusterPool> =>
  demo.client.create(CLUSTER_POOLS, poolManifest(name, spec) as ClusterPool)
const editPool = (name: string, spec: object): Promise<ClusterPool> =>
  demo.client.patch(CLUSTER_POOLS, { namespace, name }, { type: 'merge', body: { spec } })

function startRestart(name: string, node: string): Promise<NodeOperation> {
  const spec = { type: 'Rollout', clusterRef: { name: 'demo' }, restart: {}, selector: { names: [node] } }
  return demo.client.create(NODE_OPERATIONS, manifestOf('NodeOperation', name, spec) as NodeOperation)
}
const inPhase = (name: string, phase: string): Promise<NodeOperation> =>
  seen<NodeOperation>(name, ({ status }) => status?.phase === phase)

describe.runIf(needs('kubectl', 'lua'))("Argo CD's health scripts", { timeout: PATIENCE_MS }, () => {
  beforeAll(async () => {
    demo = await startFastDemo(cleanup)
    await installScripts()
    await recordVersions()
  }, 2 * PATIENCE_MS)
  afterEach(async () => {
    for (const object of versions.splice(0)) {
      const { status } = await judge(object)
      expect(AGREEING[kstatus(object)], JSON.stringify(object)).toContain(status)
    }
  }, PATIENCE_MS)
  afterAll(() => cleanup.disposeAsync())

  test("are added beside Argo CD's other settings, which `kubectl apply` of the patch cannot remove", async () => {
    expect(Object.keys(settings)).toHaveLength(4)
    expect(settings['admin.enabled']).toBe('false')
    const applied = host('-n', ARGOCD_CM.namespace, 'apply', '-f', `${ROOT}/deploy/argo-cd/health-patch.yaml`)
    await expect(applied).rejects.toThrow(/kind/i)
  })

  test('run without the string library, as in Argo CD', async () => {
    await expect(runScript('return { status = string.upper("a") }', {})).rejects.toThrow("global 'string'")
    await expect(runScript('return { status = ("a"):upper() }', {})).rejects.toThrow('attempt to index')
  })

  test('a pool is Progressing while it is new, upgrades or is deleted, and Healthy in between', async () => {
    const created = await createPool('ci', shop('1'))
    expect(await judge(created)).toEqual(health('Progressing', /no operator has picked up this pool/))
    const { status: _default, ...withoutStatus } = created
    expect(await judge(withoutStatus)).toEqual(health('Progressing', /not written a status/))
    expect(await judge(await seen('ci', isCurrent))).toEqual(health('Healthy', /1 Ready/))

    expect(await judge(await editPool('ci', shop('2')))).toEqual(health('Progressing', /not seen this spec/))
    const upgrading = await seen('ci', (pool) => reasonOf(pool, 'Reconciling') === 'Upgrading')
    expect(await judge(upgrading)).toEqual(health('Progressing', /outdated member/))
    const upgraded = await seen('ci', (pool) => pool.metadata.generation === 2 && isCurrent(pool))
    expect(await judge(upgraded)).toEqual(health('Healthy', /1 Ready/))

    await demo.client.delete(CLUSTER_POOLS, { namespace, name: 'ci' })
    const deleted = await seen('ci', ({ metadata }) => metadata.deletionTimestamp)
    expect(await judge(deleted)).toEqual(health('Progressing', /being deleted/))
  })

  test('a pool that is scaled to zero is Healthy', async () => {
    await createPool('idle', { scaling: { minReady: 0, maxClusters: 1 } })
    const idle = await seen('idle', (pool) => reasonOf(pool, 'Ready') === 'Idle')
    expect(await judge(idle)).toEqual(health('Healthy', /scaled to zero/))
  })

  test('a paused pool is Suspended, whether or not an edit waits', async () => {
    await createPool('paused', shop('1'))
    await seen('paused', isCurrent)
    await demo.kobe.cliOk('pool', 'pause', 'paused')
    const paused = await seen<ClusterPool>('paused', (pool) => pool.status?.pause && isCurrent(pool))
    expect(await judge(paused)).toEqual(health('Suspended', /^paused: edits wait for `kobe pool resume paused`$/))

    await editPool('paused', shop('2'))
    const waiting = await seen('paused', (pool) => reasonOf(pool, 'Reconciling') === 'Upgrading')
    expect(await judge(waiting)).toEqual(health('Suspended', /revision 2 waits/))

    await demo.kobe.cliOk('pool', 'resume', 'paused')
    const resumed = await seen('paused', (pool) => pool.metadata.generation === 2 && isCurrent(pool))
    expect(await judge(resumed)).toEqual(health('Healthy', /1 Ready/))
  })

  test('a pool with maxRecycling 0 is Suspended only while that holds back an upgrade', async () => {
    await createPool('held', { ...shop('1'), upgradePolicy: { maxRecycling: 0 } })
    expect(await judge(await seen('held', isCurrent))).toEqual(health('Healthy', /1 Ready/))
    await editPool('held', shop('2'))
    const held = await seen('held', (pool) => reasonOf(pool, 'Reconciling') === 'Upgrading')
    expect(await judge(held)).toEqual(health('Suspended', /maxRecycling 0/))
  })

  test('a new pool is Progressing until its template has a result, and Degraded if it fails', async () => {
    await createPool('new', shop('stuck', { hasPod: true }))
    const unproven = await seen('new', (pool) => reasonOf(pool, 'Reconciling') === 'TemplateUnproven')
    expect(await judge(unproven)).toEqual(health('Progressing', /started/))
    await editPool('new', { creatingTimeout: '3s' })
    const failed = await seen('new', (pool) => reasonOf(pool, 'Stalled') === 'TemplateFailed')
    expect(await judge(failed)).toEqual(health('Degraded', /revision 1 has failed/))
  })

  test('a pool whose upgrade has failed is Degraded, also during a pause', async () => {
    await createPool('broken', shop('1'))
    // The pool is Ready a moment before its addon is checked, and an undo needs a revision that has passed that check.
    await seen<ClusterPool>('broken', ({ status }) => status?.workingSpecHash)
    await editPool('broken', { ...shop('stuck', { hasPod: true }), creatingTimeout: '3s' })
    const failed = await seen('broken', (pool) => reasonOf(pool, 'Stalled') === 'UpgradeFailed')
    expect(await judge(failed)).toEqual(health('Degraded', /revision 2 has failed.*kobe pool undo broken/))

    await demo.kobe.cliOk('pool', 'pause', 'broken')
    const paused = await seen<ClusterPool>('broken', ({ status }) => status?.pause)
    expect(await judge(paused)).toEqual(health('Degraded', /revision 2 has failed/))
    await demo.kobe.cliOk('pool', 'resume', 'broken')
  })

  test('the same pool, pinned by an undo, stays Degraded', async () => {
    // On a busy machine, the short timeout would also fail the members of the good revision.
    await editPool('broken', { creatingTimeout: null })
    await demo.kobe.cliOk('pool', 'undo', 'broken', '--wait')
    const pinned = await seen<ClusterPool>(
      'broken',
      (pool) => pool.status?.pin && reasonOf(pool, 'Stalled') !== 'UpgradeFailed' && kstatus(pool) !== 'InProgress',
    )
    expect(await judge(pinned)).toEqual(health('Degraded', /the manifest was undone/))
  })

  test('an operation and its cluster are Progressing while it runs, and Healthy after it', async () => {
    expect(await judge(await startRestart('restart', 'worker-1'))).toEqual(health('Progressing', /not seen this spec/))
    expect((await judge(await inPhase('restart', 'Running'))).status).toBe('Progressing')
    const busy = await seen('demo', (cluster) => reasonOf(cluster, 'Reconciling'))
    expect(await judge(busy)).toEqual(health('Progressing', /operation restart/))
    expect((await judge(await inPhase('restart', 'Succeeded'))).status).toBe('Healthy')
    await demo.idle()
    const idle = await until('the conditions are those of an idle cluster', async () => {
      const cluster = await demo.cluster()
      return isCurrent(cluster) ? cluster : undefined
    })
    expect(idle.status?.rotation).toBe('Freeze')
    expect(await judge(idle)).toEqual(health('Healthy', /every node is Ready/))
  })

  test('a freeze leaves an idle cluster Healthy, and suspends an operation until it is cancelled', async () => {
    await demo.patchSpec({ policy: { freeze: { reason: 'the sale is on' } } })
    const frozen = await seen<ManagedCluster>('demo', (cluster) => cluster.spec.policy.freeze && isObserved(cluster))
    expect((await judge(frozen)).status).toBe('Healthy')

    await startRestart('frozen', 'worker-2')
    expect(await judge(await inPhase('frozen', 'Frozen'))).toEqual(health('Suspended', /the sale is on/))
    const holding = await seen('demo', (cluster) => reasonOf(cluster, 'Reconciling'))
    expect(await judge(holding)).toEqual(health('Progressing', /operation frozen/))
    await demo.kobe.cliOk('node', 'cancel', 'frozen')
    expect((await judge(await inPhase('frozen', 'Cancelled'))).status).toBe('Healthy')
    await demo.patchSpec({ policy: { freeze: null } })
    await demo.idle()
  })

  test('an operation that has left a node out is Degraded', async () => {
    const annotations = { 'cluster-autoscaler.kubernetes.io/safe-to-evict': 'false' }
    const spec = { nodeName: 'worker-4', containers: [{ name: 'main', image: 'cache' }] }
    const metadata = { name: 'cache', namespace: 'default' }
    await demo.client.create(PODS, { metadata: { ...metadata, annotations }, spec })
    await until('the pod runs', async () => (await demo.client.get(PODS, metadata)).status?.phase === 'Running')
    await startRestart('left-out', 'worker-4')
    expect(await judge(await inPhase('left-out', 'Succeeded'))).toEqual(health('Degraded', /worker-4.*safe-to-evict/))
    await demo.client.delete(PODS, metadata)
    await demo.idle()
  })

  test('an operation that has failed is Degraded', async () => {
    await demo.script({ [CLOUD_ANNOTATIONS.refuseStop]: 'worker-3' })
    await startRestart('refused', 'worker-3')
    expect(await judge(await inPhase('refused', 'Failed'))).toEqual(health('Degraded', /worker-3/))
    await demo.idle()
  })

  test('a cluster with a dead node is Degraded', async () => {
    await breakNodes(demo, 'worker-5')
    expect(await judge(await demo.cluster())).toEqual(health('Degraded', /worker-5/))
  })
})
