/** Control nodes whose API server has to be asked directly. The Nodes are as the sources of k3s and RKE2 write them. */
import { once } from 'node:events'
import { createServer } from 'node:https'
import type { AddressInfo } from 'node:net'
import { expect, onTestFinished, test } from 'vitest'
import { SECRETS } from '../../../src/api/builtin/core.ts'
import { KubeError } from '../../../src/kube/errors.ts'
import { silentLog } from '../../../src/kube/log.ts'
import { connectCluster } from '../../../src/operator/connect-cluster.ts'
import { kubeadmEtcdHealth } from '../../../src/providers/kubeadm-health.ts'
import type { ClusterApi } from '../../../src/providers/provider.ts'
import { createFakeCluster } from '../../support/fakes/fake-cluster.ts'
import { createTestCertificates } from '../../support/fixtures/certificates.ts'
import { aManagedCluster } from '../../support/fixtures/node-builders.ts'

const VOTER = { type: 'EtcdIsVoter', status: 'True', reason: 'MemberNotLearner' }
const base64 = (text: string): string => Buffer.from(text).toString('base64')

/** One control node. Whatever address is asked for, the request goes to this test's server. */
async function createWorld(kubeletVersion: string, conditions: object[], isVerified = true) {
  const { ca, server: tls } = await createTestCertificates()
  const state = { status: 200, asked: [] as string[], tokens: [] as unknown[] }
  const server = createServer({ cert: tls.cert, key: tls.key }, ({ headers }, response) => {
    state.tokens.push(headers.authorization)
    response.writeHead(state.status).end('ok')
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => server[Symbol.asyncDispose]())
  const url = `https://127.0.0.1:${(server.address() as AddressInfo).port}`

  const fake = createFakeCluster()
  const node = fake.addNode('c1', 'control')
  Object.assign(node.metadata.labels!, conditions.length > 0 && { 'node-role.kubernetes.io/etcd': 'true' })
  Object.assign(node.status!, {
    nodeInfo: { kubeletVersion },
    addresses: [{ type: 'InternalIP', address: '192.0.2.1' }],
    conditions: [...node.status!.conditions!, ...conditions],
  })
  if (kubeletVersion.includes('k3s')) fake.pods.clear()

  const trust = isVerified ? { 'certificate-authority-data': base64(ca) } : { 'insecure-skip-tls-verify': true }
  const kubeconfig = JSON.stringify({
    'current-context': 'c',
    contexts: [{ name: 'c', context: { cluster: 'c', user: 'u' } }],
    clusters: [{ name: 'c', cluster: { server: url, ...trust } }],
    users: [{ name: 'u', user: { token: 'own' } }],
  })
  const cluster = aManagedCluster({ connection: { kubeconfigSecretRef: { name: 'kc' }, endpoints: [] } })
  const { name, namespace = '', uid } = cluster.metadata
  await fake.kube.create(SECRETS, { metadata: { name: 'kc', namespace }, data: { kubeconfig: base64(kubeconfig) } })
  const connection = await connectCluster(fake.kube, cluster, {}, silentLog)
  onTestFinished(() => connection.close?.())
  const api: ClusterApi = {
    ...fake.api,
    client: { ...fake.kube, raw: () => Promise.reject(new KubeError('Unauthorized', 'anonymous', { status: 401 })) },
    clientAt(asked) {
      state.asked.push(asked)
      return connection.clientAt?.(url)
    },
  }
  const member = async () =>
    (await kubeadmEtcdHealth({ name, namespace, uid, config: { type: 'reboot' }, api })).members[0]
  return { state, member }
}

test.each([
  ['k3s', 'v1.34.3+k3s1', [VOTER]],
  ['k3s with an external datastore', 'v1.34.3+k3s1', []],
  ['RKE2', 'v1.34.3+rke2r1', [VOTER]],
  ['kubeadm without anonymous requests', 'v1.34.3', []],
])('a control node of %s is healthy only while its own API server is ready', async (_, version, conditions) => {
  const { state, member } = await createWorld(version, conditions)
  expect(await member()).toMatchObject({ voter: true, healthy: true })
  expect(state).toMatchObject({ asked: ['https://192.0.2.1:6443'], tokens: ['Bearer own'] })
  state.status = 500
  expect(await member()).toMatchObject({ healthy: false, message: expect.stringContaining('is not ready (500)') })
})

test.each([
  [{ ...VOTER, status: 'False', reason: 'Unhealthy' }, true],
  [{ ...VOTER, status: 'False', reason: 'MemberIsLearner' }, false],
  [{ type: 'MemoryPressure', status: 'False' }, false],
])('a member with the condition %j is not healthy', async (condition, voter) => {
  const { member } = await createWorld('v1.34.3+k3s1', [condition])
  expect(await member()).toMatchObject({ voter, healthy: false, message: expect.stringContaining('EtcdIsVoter') })
})

test('credentials are not sent to a node whose certificate would not be verified', async () => {
  const { state, member } = await createWorld('v1.34.3+k3s1', [VOTER], false)
  expect(await member()).toMatchObject({ healthy: false, message: expect.stringContaining("the cluster's CA") })
  expect(state.tokens).toEqual([])
})
