/** The chart behind Traefik, with diagnostics in MinIO, while nodes lose power. Members run on node1, replicas on the others. */
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { BUCKET, S3_ENVIRONMENT, startMinio, startTraefik } from '../../e2e/install/neighbors.ts'
import { commandsUnder, guideEnvironment } from '../../e2e/install/support.ts'
import { CHART, helm } from '../../support/harness/helm.ts'
import { ctr, ensureImages } from '../../support/harness/images.ts'
import {
  API_ONLY,
  K3S_TEST_MS,
  type K3sLease,
  K3sWorld,
  k3sArchives,
  NAMESPACE,
} from '../../support/harness/k3s-world.ts'
import { machineAddress, startRealCluster } from '../../support/harness/real-cluster.ts'
import { shellOk } from '../../support/harness/shell.ts'
import { needs } from '../../support/needs.ts'
import { eventually } from '../../support/run.ts'
import { say } from '../../support/say.ts'

describe.runIf(needs('kubectl', 'k3s', 'cluster', 'image'))('Kobe behind an Ingress', { timeout: K3S_TEST_MS }, () => {
  let world: K3sWorld
  let held: K3sLease
  let minio: Awaited<ReturnType<typeof startMinio>>
  const cleanup = new AsyncDisposableStack()
  const sh = (script: string) => shellOk(world.kobe, script, guideEnvironment(world.cluster.kubeconfigPath))

  beforeAll(async () => {
    const [image] = ensureImages()
    world = new K3sWorld(await startRealCluster({ nodes: 3, images: k3sArchives() }))
    cleanup.defer(() => world.dispose())
    for (const node of ['node1', 'node2', 'node3']) await ctr(world.cluster, node, 'images', 'import', image)
    minio = cleanup.adopt(await startMinio(await machineAddress(world.cluster)), ({ stop }) => stop())
    const traefik = cleanup.adopt(await startTraefik(world), ({ stop }) => stop())
    await world.apply(
      { apiVersion: 'v1', kind: 'Namespace', metadata: { name: NAMESPACE } },
      { apiVersion: 'v1', kind: 'Secret', metadata: { name: 's3', namespace: NAMESPACE }, stringData: S3_ENVIRONMENT },
    )
    const values = {
      image: { repository: 'localhost/kobe' },
      publicUrl: traefik.url,
      ingress: { enabled: true },
      diagnostics: { s3: { url: `s3://${BUCKET}/kobe`, endpoint: minio.endpoint, credentialsSecret: 's3' } },
      tests: { pool: 'api' },
    }
    await world.host('cordon', 'node1')
    await helm(world.cluster.kubeconfigPath, 'install', 'kobe', CHART, '--wait', `--set-json=${JSON.stringify(values)}`)
    await world.host('uncordon', 'node1')
    await world.host('cordon', 'node2', 'node3')
    await world.instances.start(cleanup.adopt(new AbortController(), (stop) => stop.abort()).signal)
    await sh(commandsUnder('helm.md', '3.'))
  }, K3S_TEST_MS)
  afterAll(() => cleanup.disposeAsync(), K3S_TEST_MS)

  test('kubectl watches and execs through it, and the diagnostics reach S3', async () => {
    await world.makePool('ci')
    const lease = await world.lease('ci', '--diagnostics')
    await world.patchPool('ci', { size: 0 })
    await lease.kubectl(['run', 'box', '--image=busybox:1.35', '--', 'sleep', '3600'])
    await lease.kubectl(['wait', 'pod/box', '--for=condition=Ready', '--timeout=5m'])
    for (const webSockets of ['true', 'false']) {
      const env = { ...world.kobe.env, KUBECTL_REMOTE_COMMAND_WEBSOCKETS: webSockets }
      expect(await lease.kubectl(['exec', 'box', '--', 'hostname'], { env })).toBe('box\n')
    }
    await world.kobe.cliOk('release', lease.id)
    await eventually('the bundle and its index entry are in the bucket', 120_000, async () => {
      const { Contents = [] } = await minio.s3.listObjectsV2({ Bucket: BUCKET })
      return Contents.length === 2
    })
    await world.kobe.cliOk('diagnostics', lease.id)
    await world.clear()
  })

  test('helm test leases from tests.pool', async () => {
    await world.makePool('api', API_ONLY)
    const [member] = await world.ready('api')
    await helm(world.cluster.kubeconfigPath, 'test', 'kobe')
    await world.until('the used member is gone', () => !world.instances.get(NAMESPACE, member!.metadata.name))
  })

  test("the leader's node loses power: a held lease survives, and jobs that start at that moment succeed", async () => {
    held = await world.lease('api')
    await held.kubectl(['create', 'configmap', 'my-work'])
    await world.ready('api')
    const holder = () => world.host('get', 'lease/kobe-operator', '-o=jsonpath={.spec.holderIdentity}')
    const before = await holder()
    const node = await world.host('get', 'pod', before.replace(/-\d+-\d+$/, ''), '-o=jsonpath={.spec.nodeName}')
    await world.cluster.stopNode(node)
    const lostAt = Date.now()
    const report = (what: string) => () => say(`${what} ${Math.round((Date.now() - lostAt) / 1000)} s after the loss`)
    await Promise.all([
      world.until('the other replica leads', async () => (await holder()) !== before).then(report('a new leader')),
      // Traefik alternates between the replicas, so every other request goes to the lost one.
      ...[1, 2].map(() => sh('kobe with-lease api -- true').then(report('a job done'))),
    ])
    await world.host('wait', `node/${node}`, '--for=condition=Ready=Unknown', '--timeout=5m')
    await eventually('the held cluster answers', 120_000, () => held.kubectl(['get', 'configmap/my-work']))
    await world.until('only the held lease is left', async () => {
      return (await world.host('get', 'clusterleases', '-o=jsonpath={.items[*].metadata.name}')) === held.id
    })
  })

  test("a member's node loses power: the cause is shown, and the lease ends when the pod is evicted", async () => {
    await world.cluster.stopNode('node1')
    await world.until('the member names its node', async () =>
      (await world.host('get', 'clusterinstance', held.cluster_name, '-o=json')).includes('host node node1'),
    )
    await sh(`kobe explain lease ${held.id}`)
    // Kubernetes does this after five minutes.
    await world.host('delete', 'pod', '-n=kobe-members', `${held.cluster_name}-server-0`, '--wait=false')
    await world.until('the lease has ended with the cause', async () =>
      (await world.host('events', `--for=clusterlease/${held.id}`)).includes('(host node node1 is not ready)'),
    )
  })
})
