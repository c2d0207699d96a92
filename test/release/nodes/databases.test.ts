/** Restarts of real workers beside a database, priorities and admission rules. The tests share one cluster, and run in order. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, onTestFailed, onTestFinished, test } from 'vitest'
import { patroniImage } from '../../../scripts/assets/patroni.ts'
import { PODS } from '../../../src/api/builtin/pod.ts'
import { hasReadyCondition } from '../../../src/api/node-facts.ts'
import { quantityOf } from '../../../src/api/quantity.ts'
import { NODE_OPERATIONS } from '../../../src/api/v1alpha1/resources.ts'
import { createPki } from '../../../src/pki/index.ts'
import {
  FIRST_WORKERS,
  registerWithDefaults,
  restartCommand,
  startServiceNodes,
} from '../../support/harness/real-nodes/services.ts'
import { addKobe, PATIENCE_MS, type RealNodes } from '../../support/harness/real-nodes/world.ts'
import { needs } from '../../support/needs.ts'
import { eventually, ROOT } from '../../support/run.ts'
import { say } from '../../support/say.ts'

const ASSETS = join(ROOT, 'test/assets/live-cluster')
const HOSTNAME = 'kubernetes.io/hostname'

const volumeOn = (node: string, index: number) => ({
  ...{ apiVersion: 'v1', kind: 'PersistentVolume', metadata: { name: node } },
  spec: {
    ...{ capacity: { storage: '1Gi' }, accessModes: ['ReadWriteOnce'], storageClassName: 'local' },
    claimRef: { namespace: 'default', name: `data-pg-${index}` },
    hostPath: { path: '/var/lib/database', type: 'DirectoryOrCreate' },
    nodeAffinity: {
      required: { nodeSelectorTerms: [{ matchExpressions: [{ key: HOSTNAME, operator: 'In', values: [node] }] }] },
    },
  },
})

function deployment(name: string, { namespace = 'default', replicas = 1, container = {}, pod = {} } = {}) {
  const containers = [{ name, image: 'busybox:1.35', command: ['sleep', '3600'], ...container }]
  const template = {
    metadata: { labels: { app: name } },
    spec: { terminationGracePeriodSeconds: 1, containers, ...pod },
  }
  return {
    apiVersion: 'apps/v1',
    kind: 'Deployment',
    metadata: { name, namespace },
    spec: { replicas, selector: { matchLabels: { app: name } }, template },
  }
}

const webhook = (name: string, app: string, failurePolicy: string, caCert = '') => ({
  ...{ apiVersion: 'admissionregistration.k8s.io/v1', kind: 'MutatingWebhookConfiguration', metadata: { name } },
  webhooks: [
    {
      ...{ name: `${name}.example.com`, failurePolicy, sideEffects: 'None', admissionReviewVersions: ['v1'] },
      rules: [{ operations: ['CREATE'], apiGroups: [''], apiVersions: ['v1'], resources: ['pods'] }],
      objectSelector: { matchLabels: { app } },
      clientConfig: { service: { namespace: 'default', name }, caBundle: btoa(caCert) },
    },
  ],
})

describe.runIf(needs('kubectl', 'cluster', 'patroni'))('a live cluster', { timeout: PATIENCE_MS }, () => {
  const cleanup = new AsyncDisposableStack()
  let world: RealNodes

  beforeAll(async () => {
    world = await addKobe(cleanup, await startServiceNodes(cleanup, [patroniImage()]))
    await registerWithDefaults(world)
  }, PATIENCE_MS)
  afterAll(() => cleanup.disposeAsync())

  const kubectl = (line: string, ...more: string[]) => world.cluster.kubectl([...line.split(' '), ...more])
  const send = (verb: string, items: object[]) =>
    world.cluster.kubectl([...verb.split(' '), '-f', '-'], {
      input: JSON.stringify({ apiVersion: 'v1', kind: 'List', items }),
    })
  const readyPods = async (labelSelector: string) =>
    (await world.client.list(PODS, { labelSelector })).items.filter(
      (pod) => hasReadyCondition(pod) && !pod.metadata.deletionTimestamp,
    )
  const patiently = <T>(what: string, check: () => Promise<T>) => eventually(what, 240_000, check)
  const status = async () =>
    (await world.onHost((host) => host.list(NODE_OPERATIONS))).items
      .sort((a, b) => a.metadata.creationTimestamp!.localeCompare(b.metadata.creationTimestamp!))
      .at(-1)!.status!

  async function create(items: object[]): Promise<void> {
    await send('create', items)
    onTestFinished(async () => {
      await send('delete --ignore-not-found --cascade=foreground', items)
    }, PATIENCE_MS)
  }

  async function createOn(node: string, items: object[]): Promise<void> {
    const others = FIRST_WORKERS.filter((name) => name !== node)
    await kubectl('cordon', ...others)
    await create(items)
    await kubectl('wait deployments --all -A --for condition=Available --timeout 3m')
    await kubectl('uncordon', ...others)
  }

  async function expectHeld(cause: string): Promise<void> {
    await patiently(`the restart waits for: ${cause}`, async () => (await status()).hold?.cause.includes(cause))
    expect(world.cordoned()).toEqual([])
  }

  async function expectSuccess(): Promise<void> {
    await patiently('the restart ends', async () => (await status()).finishedAt)
    expect((await status()).phase).toBe('Succeeded')
  }

  describe('with Patroni', () => {
    const sql = async (query: string) => (await kubectl('exec writer -- psql -h pg-rw -U postgres -Atc', query)).trim()
    const timeline = async () =>
      Number.parseInt((await sql('select pg_walfile_name(pg_current_wal_lsn())')).slice(0, 8), 16)
    const primary = async () => (await readyPods('role=master'))[0]?.metadata.name
    const logged = async (word: string) =>
      (await kubectl('logs writer')).match(new RegExp(`(?<=^${word} )\\d+$`, 'gm')) ?? []
    const untilWhole = () =>
      patiently(
        'both replicas are synchronous',
        async () =>
          (await readyPods('app=pg')).length === 3 &&
          (await sql("select count(*) from pg_stat_replication where sync_state = 'sync'")) === '2',
      )

    beforeAll(async () => {
      await send('create', FIRST_WORKERS.map(volumeOn))
      await kubectl('create -f', join(ASSETS, 'patroni.yaml'))
      return () => kubectl('delete --cascade=foreground -f', join(ASSETS, 'patroni.yaml'))
    }, PATIENCE_MS)

    test.each([0, 1, 2])(
      'a primary that starts as pg-%i fails over once, and no acknowledged write is lost',
      async (index) => {
        onTestFailed(async () => say(await kubectl('logs -l app=pg --prefix --tail 40')))
        await untilWhole()
        await patiently('the member is the primary', async () => {
          const current = await primary()
          if (current !== undefined && current !== `pg-${index}`)
            await kubectl(
              `exec pg-0 -c pg -- patronictl -c /config/patroni.yaml switchover --force --leader ${current} --candidate pg-${index}`,
            )
          return current === `pg-${index}`
        })
        await untilWhole()
        const [before, boots, failedBefore] = [await timeline(), world.countBoots(), (await logged('failed')).length]

        const { code, output } = await world.cli(restartCommand(FIRST_WORKERS))

        await untilWhole()
        expect({ code, boots: boots(), failovers: (await timeline()) - before }).toEqual({
          code: 0,
          boots: [0, 1, 1, 1],
          failovers: 1,
        })
        expect((await status()).gaps?.items).toMatchObject([
          { name: 'Service default/pg-rw', nodes: [FIRST_WORKERS[index]], foreseen: true },
        ])
        expect(output).toMatch(/Without a Ready pod: Service default\/pg-rw for/)
        const acknowledged = await logged('acknowledged')
        const stored = new Set((await sql('select id from writes')).split('\n'))
        say(
          `${acknowledged.length} writes acknowledged so far; ${(await logged('failed')).length - failedBefore} failed in this restart`,
        )
        expect(acknowledged.length).toBeGreaterThan(0)
        expect(acknowledged.filter((id) => !stored.has(id))).toEqual([])
      },
    )
  })

  test('a successor that would preempt a budgeted service holds its node until there is room', async () => {
    const cores = quantityOf(world.node('node2')?.status?.allocatable?.['cpu'])
    const taking = (share: number) => ({ resources: { requests: { cpu: `${Math.floor(cores * share * 1000)}m` } } })
    const urgent = { container: taking(0.75), pod: { priorityClassName: 'urgent' } }
    await create([
      { apiVersion: 'scheduling.k8s.io/v1', kind: 'PriorityClass', metadata: { name: 'urgent' }, value: 1000 },
      {
        apiVersion: 'policy/v1',
        kind: 'PodDisruptionBudget',
        metadata: { name: 'shop' },
        spec: { minAvailable: 1, selector: { matchLabels: { app: 'shop' } } },
      },
    ])
    await createOn('node2', [deployment('shop', { replicas: 2, container: taking(0.3) })])
    await createOn('node3', [deployment('first', urgent)])
    await createOn('node4', [deployment('second', urgent)])
    const shop = await readyPods('app=shop')

    expect((await world.cli(`${restartCommand(['node3'])} --no-wait`)).code).toBe(0)
    await expectHeld('would break PodDisruptionBudget default/shop')
    await kubectl('delete deployment second')

    await expectSuccess()
    expect((await readyPods('app=shop')).map(({ metadata }) => metadata.uid)).toEqual(
      shop.map(({ metadata }) => metadata.uid),
    )
  })

  test('single replicas stay until nothing would refuse their successors', async () => {
    const names = ['account', 'gate', 'quota', 'security']
    await create(names.map((name) => ({ apiVersion: 'v1', kind: 'Namespace', metadata: { name } })))
    await kubectl('-n account create serviceaccount own')
    await createOn(
      'node2',
      names.map((name) =>
        deployment(name, { namespace: name, pod: name === 'account' ? { serviceAccountName: 'own' } : {} }),
      ),
    )
    await kubectl('-n account delete serviceaccount own')
    await create([webhook('stopped', 'gate', 'Fail')])
    await kubectl('-n quota create quota cpu --hard requests.cpu=1')
    await kubectl('-n quota wait quota/cpu --for jsonpath={.status.used}')
    await kubectl('label namespace security pod-security.kubernetes.io/enforce=restricted')
    const remedies = {
      'ServiceAccount account/own does not exist': '-n account create serviceaccount own',
      'webhook stopped.example.com has no Ready pod': 'delete mutatingwebhookconfiguration stopped',
      'ResourceQuota quota/cpu requires requests.cpu': '-n quota delete quota cpu',
      'enforces PodSecurity "restricted:latest"': 'label namespace security pod-security.kubernetes.io/enforce-',
    }

    const { output } = await world.cli('node check --kubeconfig lab.yaml')
    for (const cause of Object.keys(remedies)) expect(output).toContain(cause)
    expect((await world.cli(`${restartCommand(['node2'])} --no-wait`)).code).toBe(0)
    for (const [cause, remedy] of Object.entries(remedies)) {
      await expectHeld(cause)
      await kubectl(remedy)
    }

    await expectSuccess()
    expect(await readyPods(`app in (${names})`)).toHaveLength(4)
  })

  test('every successor gets its sidecar from an injector on the same node', async () => {
    const { caCert, servingCert, servingKey } = await createPki({ hosts: ['injector.default.svc'] })
    const metadata = { name: 'injector' }
    const container = {
      ...{ image: 'patroni:test', command: ['python3', '/injector/main.py'] },
      readinessProbe: { tcpSocket: { port: 8443 }, periodSeconds: 1 },
      volumeMounts: [{ name: 'files', mountPath: '/injector' }],
    }
    await createOn('node2', [
      {
        apiVersion: 'v1',
        kind: 'Secret',
        metadata,
        stringData: {
          'tls.pem': `${servingCert}\n${servingKey}`,
          'main.py': readFileSync(join(ASSETS, 'injector.py'), 'utf8'),
        },
      },
      {
        apiVersion: 'v1',
        kind: 'Service',
        metadata,
        spec: { selector: { app: 'injector' }, ports: [{ port: 443, targetPort: 8443 }] },
      },
      deployment('injector', { container, pod: { volumes: [{ name: 'files', secret: { secretName: 'injector' } }] } }),
      webhook('injector', 'meshed', 'Ignore', caCert),
    ])
    await patiently('the injector answers', async () =>
      (await kubectl('run probe --image busybox -l app=meshed --dry-run=server -o json')).includes('sidecar'),
    )
    await createOn('node2', [deployment('meshed', { replicas: 3 })])

    expect((await world.cli(restartCommand(['node2']))).code).toBe(0)

    expect((await readyPods('app=meshed')).map(({ spec }) => spec.containers.at(-1)?.name)).toEqual(
      Array(3).fill('sidecar'),
    )
  })
})
