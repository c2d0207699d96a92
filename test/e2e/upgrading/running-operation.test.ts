/** The operator is upgraded in the middle of a drain. The roles of the last release are enough, and earlier ones are replaced. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { parse, stringify } from 'yaml'
import { LAST_RELEASE, openBaseline } from '../../../bench/support/baseline.ts'
import { startNodeInvariants } from '../../support/checks/node-invariants.ts'
import { holdDrain, podOf } from '../../support/fixtures/demo-workloads.ts'
import { expectEnd, expectFinished, startMaintainWorld } from '../../support/harness/maintain-world.ts'
import { NAMESPACE, startNodesWorld } from '../../support/harness/nodes-world.ts'
import { needs } from '../../support/needs.ts'
import { kubectl, NODE, ROOT } from '../../support/run.ts'
import { startOperatorOf } from './operator.ts'

async function installRelease(cleanup: AsyncDisposableStack, commit: string) {
  const release = cleanup.adopt(openBaseline(commit), (it) => it.remove())
  const dir = cleanup.adopt(mkdtempSync(join(tmpdir(), 'kobe-upgrade-')), (it) => rmSync(it, { recursive: true }))
  const world = cleanup.use(await startNodesWorld({ size: { control: 1, workers: 3, etcd: 0 } }))
  writeFileSync(join(dir, 'admin.yaml'), world.kubeconfig)
  const admin = (line: string) => kubectl(join(dir, 'admin.yaml'), line.split(' '), { cwd: release.root })
  await admin('replace -k deploy/crds')
  await admin('create -f deploy/rbac/operator.yaml -f deploy/rbac/nodes.yaml')
  const config = parse(world.kubeconfig)
  config.users[0].user = { token: (await admin(`-n ${NAMESPACE} create token kobe-operator`)).trim() }
  writeFileSync(join(dir, 'operator.yaml'), stringify(config))

  /** Returns the function that stops it. */
  function startOperator(root: string) {
    const flags = ['--kubeconfig', 'operator.yaml', '--http-port', '0', '--https-port', '0']
    const { stop } = startOperatorOf(root, flags, { cwd: dir })
    cleanup.defer(stop)
    return stop
  }
  return { world, admin, startOperator, stopRelease: startOperator(release.root) }
}

test.runIf(needs('kubectl', 'git-history')).each([
  ['Replace', LAST_RELEASE],
  ['Restart', LAST_RELEASE],
  ['Restart', 'f25555a2'],
  ['Restart', 'ef1aad8a'],
  ['Replace', '86295422'],
  ['Restart', '86295422'],
  ['Restart', 'de236b8d'],
  ['Restart', 'a5922175'],
  ['Restart', '66ec31b0'],
  ['Restart', '46461230'],
  ['Replace', 'c80f35c0'],
] as const)('a rollout with strategy %s that %s began finishes', async (strategy, commit) => {
  await using cleanup = new AsyncDisposableStack()
  const { world, admin, startOperator, stopRelease } = await installRelease(cleanup, commit)
  await world.settled()
  // These roles do not allow starting a pod first, so the last worker needs the ordinary drain.
  await admin('cordon worker-1 worker-2')
  await admin('create deployment single --image single')
  await world.until('it runs on worker-3', async () => (await podOf(world, 'single'))?.spec?.nodeName === 'worker-3')
  await admin('annotate deployment single kobe.kunobi.ninja/start-first=true')
  await admin('uncordon worker-1 worker-2')
  const finishDrain = await holdDrain(world, 'lingers', 'worker-2')
  const allowed = { workers: 1, control: 0, pods: { web: 5, api: 2, db: 2 } }
  const invariants = cleanup.adopt(await startNodeInvariants(world.client, allowed, NAMESPACE), (it) => it.stop())

  await world.want('workers', { offering: 'large' })
  await world.begin('resize', { strategy, maxUnavailable: 1 })
  await world.until('worker-2 is draining', async () => (await podOf(world, 'lingers'))?.metadata.deletionTimestamp)
  await world.until('worker-1 is counted', async () => (await world.operation('resize')).status?.counts?.done === 1)
  await stopRelease()
  if (commit !== LAST_RELEASE)
    await admin(`replace -f ${ROOT}/deploy/rbac/operator.yaml -f ${ROOT}/deploy/rbac/nodes.yaml`)

  startOperator(ROOT)
  await finishDrain()
  expect((await world.ended('resize')).status).toMatchObject({ phase: 'Succeeded', counts: { total: 3, done: 3 } })
  const groups = [{ name: 'control' }, { name: 'workers', nodes: 3, ready: 3, outOfDate: 0 }]
  await expect.poll(world.cluster).toMatchObject({ status: { state: 'Running', groups } })
  const marked = async () =>
    (await world.nodes()).filter(
      ({ metadata, spec }) => metadata.name !== 'control-1' && (spec?.unschedulable || spec?.taints?.length),
    )
  await expect.poll(marked).toEqual([])
  expect(invariants.violations).toEqual([])
})

test.runIf(needs('git-history')).each([LAST_RELEASE, 'f25555a2', 'ef1aad8a', '86295422', 'de236b8d', 'a5922175'])(
  'a run of `kobe node maintain` that %s began can be resumed',
  async (commit) => {
    await using cleanup = new AsyncDisposableStack()
    const release = cleanup.adopt(openBaseline(commit), (it) => it.remove())
    const world = cleanup.use(await startMaintainWorld(join(ROOT, 'bin', 'kobe.js')))
    world.script('worker-2', 'exit 1')
    // Release 0.5.0 has no option for the soak.
    const soak = commit === 'a5922175' ? '' : '--soak 0s'
    await expectEnd(
      world.shell(`${NODE} ${release.root}/bin/kobe.js node maintain --yes --settle-time 0s ${soak} -- ./patch.sh`),
      9,
    )
    world.script('worker-2', '')
    await expectFinished(world, world.maintain('--resume'), ['worker-1', 'worker-2', 'worker-2', 'worker-3'])
  },
)
