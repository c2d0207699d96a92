/** What plans say about pods and volumes. The tests share one demo and change no node. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import type { RolloutPlan } from '../../../src/cli/nodes/plan-table.ts'
import { localVolume, requiring } from '../../support/fixtures/placement.ts'
import { createTestKobe, type TestKobe } from '../../support/harness/kobe.ts'
import { eventually, kubectl } from '../../support/run.ts'
import { say } from '../../support/say.ts'

const HOSTNAME = 'kubernetes.io/hostname'

describe('a plan', () => {
  let kobe: TestKobe
  const host = (...args: string[]) => kubectl(kobe.hostKubeconfig, args, { env: kobe.env })
  const cli = (command: string) => kobe.cliOk(...command.split(' '))
  const rotation = (options: string) => cli(`node rotate demo --group workers --image v2 --dry-run ${options}`)

  async function apply(...items: object[]): Promise<void> {
    const file = join(kobe.dir, 'objects.json')
    writeFileSync(file, JSON.stringify({ apiVersion: 'v1', kind: 'List', items }))
    await host('apply', '-f', file)
  }

  async function runApp(name: string, spec: object, annotations: object = {}): Promise<void> {
    const labels = { app: name }
    const template = { metadata: { labels, annotations }, spec: { containers: [{ name, image: name }], ...spec } }
    const set = { selector: { matchLabels: labels }, serviceName: name, template }
    await apply({ apiVersion: 'apps/v1', kind: 'StatefulSet', metadata: { name }, spec: set })
    await host('wait', `statefulset/${name}`, '--for=jsonpath={.status.readyReplicas}=1', '--timeout=60s')
  }

  beforeAll(async () => {
    kobe = createTestKobe({ realControllers: true })
    await kobe.up(['--demo', 'nodes'])
    await eventually('the demo runs', 90_000, async () => /State +Running/.test(await cli('cluster show demo')))
    await host('wait', 'pods', '--all', '--for=condition=Ready', '--timeout=90s')
  }, 240_000)
  afterAll(() => kobe.dispose())

  test('shows where each pod of a node would go', async () => {
    const text = await cli('node plan demo --restart --group workers -o wide')
    say(text)
    expect(text).toMatch(/^POD +FROM +VERDICT +TO +DETAILS$/m)
    const { batches } = await kobe.json<RolloutPlan>('node', 'plan', 'demo', '--restart', '--node', 'worker-1')
    const onNode = await host(
      'get',
      'pods',
      '--field-selector=spec.nodeName=worker-1',
      '--no-headers',
      '-o=custom-columns=N:.metadata.name,K:.metadata.ownerReferences[0].kind',
    )
    const moving = onNode
      .trim()
      .split('\n')
      .filter((line) => !line.includes('DaemonSet'))
    expect(moving).not.toEqual([])
    expect(batches[0]?.nodes[0]?.pods).toEqual(
      moving.map((line) => ({
        pod: `default/${line.split(' ')[0]}`,
        verdict: 'Fits',
        to: expect.stringMatching(/^worker-[2-5]$/),
      })),
    )
  })

  test('says which pod waits for its node, which is unknown, and which has no place at the end', async () => {
    const nodeAffinity = { requiredDuringSchedulingIgnoredDuringExecution: requiring(HOSTNAME, 'worker-3', 'worker-4') }
    await runApp('pinned', { nodeSelector: { [HOSTNAME]: 'worker-1' } })
    await runApp('foreign', { nodeName: 'worker-1', schedulerName: 'volcano' })
    await runApp('pair', { affinity: { nodeAffinity } })
    const restart = await cli('node plan demo --restart --node worker-1')
    expect(restart).toMatch(/default\/pinned-0 +worker-1 +Waits +worker-1 +0\/8 nodes are available: /)
    expect(restart).toMatch(/default\/foreign-0 +worker-1 +Unknown +- +it is placed by the scheduler volcano/)

    const replace = await rotation('--node worker-3 --node worker-4 --max-unavailable 1')
    say(replace)
    expect(replace).toMatch(/default\/pair-0 +worker-[34] +DoesNotFit +- +.*didn't match Pod's node affinity/)
    expect(replace).toContain('without a place at the end: default/pair-0')
    expect(await cli('cluster scale demo --remove worker-1 --dry-run')).toMatch(
      /default\/pinned-0 +worker-1 +DoesNotFit/,
    )
  })

  test('names pod, claim, volume and node of the only copy, which a restart keeps', async () => {
    const storage = { accessModes: ['ReadWriteOnce'], capacity: { storage: '1Gi' }, local: { path: '/data' } }
    const spec = { ...localVolume('ledger', 'worker-2', 'ledger').spec, ...storage, claimRef: undefined }
    await apply({ apiVersion: 'v1', kind: 'PersistentVolume', metadata: { name: 'ledger' }, spec })
    const claim = { accessModes: storage.accessModes, resources: { requests: storage.capacity }, volumeName: 'ledger' }
    await apply({ apiVersion: 'v1', kind: 'PersistentVolumeClaim', metadata: { name: 'ledger' }, spec: claim })
    await host('wait', 'pv/ledger', 'pvc/ledger', '--for=jsonpath={.status.phase}=Bound', '--timeout=60s')
    await runApp('ledger', { volumes: [{ name: 'data', persistentVolumeClaim: { claimName: 'ledger' } }] })
    expect(await rotation('--node worker-2 --max-surge 0')).toMatch(
      /worker-2 +LocalData +it holds the only copy of volume ledger \(claim default\/ledger, pod default\/ledger-0\)/,
    )
    expect(await cli('node plan demo --restart --node worker-2')).toMatch(
      /default\/ledger-0 +worker-2 +Waits +worker-2/,
    )
  })

  test('leaves out the node of a pod that asks not to be disrupted, unless it says false', async () => {
    await runApp('batch', { nodeName: 'worker-5' }, { 'karpenter.sh/do-not-disrupt': 'true' })
    const plan = () => cli('node plan demo --restart --node worker-5')
    expect(await plan()).toMatch(/worker-5 +DoNotDisrupt +.*default\/batch-0/)
    await host('annotate', '--overwrite', 'pod/batch-0', 'karpenter.sh/do-not-disrupt=false')
    expect(await plan()).toMatch(/^1 +worker-5 /m)
  })
})
