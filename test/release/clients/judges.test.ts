/** Clients that others wrote, with their default settings, each on a lease of the default pool. */
import { dirname, join } from 'node:path'
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, test } from 'vitest'
import { type JudgeName, judgeCommand } from '../../../scripts/assets/judges.ts'
import { createTestKobe, type TestKobe } from '../../support/harness/kobe.ts'
import { needs } from '../../support/needs.ts'
import { eventually, KUBECTL, ok, ROOT, run, start } from '../../support/run.ts'
import { say } from '../../support/say.ts'

const HELM = join(dirname(KUBECTL), 'helm')
const CHART = join(ROOT, 'test', 'judges', 'chart')
const CLIENT_STEPS = [
  'major 1',
  'listed 1',
  'ADDED created',
  'MODIFIED patched',
  'MODIFIED applied',
  'DELETED applied',
  'ready 2',
]
const PROGRAMS: readonly (readonly [JudgeName, readonly string[]])[] = [
  ['controller-runtime', ['elected', 'ready 2', 'ready 3', 'generation 2', 'finalized and collected']],
  ['fabric8', CLIENT_STEPS],
  ['python', CLIENT_STEPS],
]

describe.runIf(needs('kubectl', 'controller-runtime', 'fabric8', 'python'))('a leased cluster', () => {
  let kobe: TestKobe
  let lease: { id: string; kubeconfigPath: string }

  beforeAll(async () => {
    kobe = createTestKobe()
    await kobe.up()
  })
  beforeEach(async () => {
    lease = await kobe.json('lease', 'ci-small')
  })
  afterEach(() => kobe.cliOk('release', lease.id))
  afterAll(() => kobe.dispose())

  const options = () => ({
    cwd: kobe.dir,
    timeoutMs: 150_000,
    env: { ...kobe.env, TMPDIR: kobe.dir, KUBECONFIG: lease.kubeconfigPath },
  })
  const kubectl = (...args: string[]) => ok(KUBECTL, args, options())
  const helm = (...args: string[]) => ok(HELM, [...args, '--timeout=60s'], options())
  const shopPods = () =>
    kubectl(
      'get',
      'pods',
      '-l',
      'app=shop',
      '-o',
      'jsonpath={.items[*].status.containerStatuses[?(@.ready==true)].image}',
    )

  test.for(PROGRAMS)('%s', async ([name, steps]) => {
    const [program, ...args] = judgeCommand(name)!
    await kubectl('apply', '-f', join(CHART, 'crds'))
    const printed = await ok(program, args, options())
    say(printed)
    expect(printed.trim().split('\n')).toEqual(steps)
  })

  test('helm installs, tests, upgrades, rolls back and uninstalls a chart with CRDs, hooks and a StatefulSet', async () => {
    expect(await ok(HELM, ['version', '--short'])).toMatch(/^v4\./)
    // The default pool is strict, so the chart's claims wait for their StorageClass, as on a real cluster.
    const fast = {
      apiVersion: 'storage.k8s.io/v1',
      kind: 'StorageClass',
      metadata: { name: 'fast' },
      provisioner: 'example.com/fast',
    }
    await ok(KUBECTL, ['create', '-f', '-'], { ...options(), input: JSON.stringify(fast) })
    await helm('install', 'shop', CHART, '--wait')
    expect(await shopPods()).toBe('shop:1 shop:1')
    expect(await kubectl('get', 'pvc', '-o', 'jsonpath={.items[*].status.phase}')).toBe('Bound Bound Bound')
    expect(await helm('test', 'shop', '--logs')).toMatch(/Phase: +Succeeded.*pod smoke is simulated/s)
    // The legacy waiter, that of helm 3, also wants an address for the load balancer.
    await helm('upgrade', 'shop', CHART, '--wait=legacy', '--set-string=tag=2')
    expect(await shopPods()).toBe('shop:2 shop:2')
    await expect(helm('upgrade', 'shop', CHART, '--set=migrationExitCode=3')).rejects.toThrow(
      'pre-upgrade hooks failed',
    )
    await helm('rollback', 'shop', '1', '--wait')
    expect(await shopPods()).toBe('shop:1 shop:1')
    await helm('uninstall', 'shop', '--wait', '--cascade=foreground')
    expect(await shopPods()).toBe('')
  })

  test('kubectl wait and debug', async () => {
    await kubectl('run', 'app', '--image=app')
    await kubectl('wait', '--for=condition=Ready', 'pod/app')
    expect(await kubectl('debug', 'app', '--image=busybox', '--profile=general', '--attach')).toContain('is simulated')
    await kubectl('debug', 'app', '--image=busybox', '--profile=general', '--copy-to=copy')
    await kubectl('wait', '--for=condition=Simulated', 'pod/copy')
    await kubectl('delete', 'pod', 'app', '--wait=false')
    await kubectl('wait', '--for=delete', 'pod/app')
  })

  test('kubectl diff and apply --prune', async () => {
    const manifest = (value: string, ...names: string[]) => {
      const items = names.map((name) => ({
        apiVersion: 'v1',
        kind: 'ConfigMap',
        metadata: { name, labels: { set: 'a' } },
        data: { value },
      }))
      return { ...options(), input: JSON.stringify({ apiVersion: 'v1', kind: 'List', items }) }
    }
    await ok(KUBECTL, ['apply', '-f', '-'], manifest('old', 'kept', 'dropped'))
    expect(await run(KUBECTL, ['diff', '-f', '-'], manifest('new', 'kept'))).toMatchObject({
      code: 1,
      stdout: expect.stringContaining('+  value: new'),
    })
    expect(await ok(KUBECTL, ['apply', '--prune', '-l', 'set=a', '-f', '-'], manifest('new', 'kept'))).toBe(
      'configmap/kept configured\nconfigmap/dropped pruned\n',
    )
    expect(await ok(KUBECTL, ['diff', '-f', '-'], manifest('new', 'kept'))).toBe('')
  })

  test('kubectl get --raw and proxy', async ({ onTestFinished }) => {
    const path = '/api/v1/namespaces/default'
    const uid = await kubectl('get', 'namespace', 'default', '-o', 'jsonpath={.metadata.uid}')
    expect(JSON.parse(await kubectl('get', '--raw', path))).toMatchObject({ metadata: { uid } })
    const proxy = start(KUBECTL, ['proxy', '--port=0'], options())
    onTestFinished(() => {
      proxy.child.kill()
    })
    const address = await eventually('it listens', 20_000, async () => /serve on (\S+)/.exec(proxy.output())?.[1])
    expect(await (await fetch(`http://${address}${path}`)).json()).toMatchObject({ metadata: { uid } })
  })
})
