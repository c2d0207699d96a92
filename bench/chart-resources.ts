/**
 * Memory and CPU of the operator's pod with 100 k3s members, against the chart's requests. It runs on a real node, because
 * Node.js sizes its heap by the pod's limit; the members' pods and API servers are stubs. The reference is the same pod
 * without a pool. Rounds of leases, each of which replaces a member, show whether memory levels off.
 *
 * `npm run bench -- chart-resources [members] [rounds]`
 */

import { readFileSync } from 'node:fs'
import { loadavg } from 'node:os'
import { join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { parse } from 'yaml'
import { SECRETS } from '../src/api/builtin/core.ts'
import { PODS } from '../src/api/builtin/pod.ts'
import { CLUSTER_POOLS } from '../src/api/v1alpha1/resources.ts'
import { createKubeClient } from '../src/kube/client/kube-client.ts'
import { secretText } from '../src/kube/secret-data.ts'
import { callApi } from '../test/e2e/install/support.ts'
import { CHART, deployChart, NAMESPACE } from '../test/support/harness/helm.ts'
import { ctr, ensureImages } from '../test/support/harness/images.ts'
import { machineAddress, startRealCluster } from '../test/support/harness/real-cluster.ts'
import { eventually, kubectl } from '../test/support/run.ts'
import { startFakeMembers } from './support/fake-members.ts'
import { requireTools } from './support/tools.ts'

const MEMBERS = Number(process.argv[2] ?? 100)
const ROUNDS = Number(process.argv[3] ?? 5)
const LEASES_PER_ROUND = 100
const POOL = { namespace: NAMESPACE, name: 'bench' }

requireTools('kubectl')
const [image] = ensureImages()
await using cleanup = new AsyncDisposableStack()
const host = cleanup.adopt(await startRealCluster(), (cluster) => cluster.dispose())
const client = cleanup.adopt(createKubeClient({ kubeconfigPath: host.kubeconfigPath }), (open) => open.close())
await ctr(host, 'node1', 'images', 'import', image)
// One replica leads and answers every request.
await deployChart(host.kubeconfigPath, 'replicaCount=1')
await host.kubectl(['-n', NAMESPACE, 'rollout', 'status', 'deployment/kobe'])
// Keeps the kubelet away from the members' pods.
await host.kubectl(['cordon', 'node1'])
cleanup.defer(await startFakeMembers(client, 'kobe-members', await machineAddress(host)))
const [operator] = (await client.list(PODS, { namespace: NAMESPACE })).items
const admin = await client.get(SECRETS, { namespace: NAMESPACE, name: 'kobe-admin' })
const { token, ca_data: ca } = JSON.parse(secretText(admin, 'config.json')!).targets.kobe
const api = { host: operator?.status?.podIP, name: 'localhost', port: 7443, token, ca }

const phases = [
  await measure('no pool', () => pause(20_000)),
  await measure('filling the pool', fill),
  await measure('all members idle', () => pause(60_000)),
]
for (let round = 1; round <= ROUNDS; round++) phases.push(await measure(`${round * LEASES_PER_ROUND} leases`, churn))
const { resources } = parse(readFileSync(join(CHART, 'values.yaml'), 'utf8'))
console.log(
  JSON.stringify({ bench: 'chart-resources', members: MEMBERS, load: loadavg()[0], resources, phases }, null, 2),
)

async function fill(): Promise<void> {
  const cluster = { version: 'v1.34.3+k3s1' }
  const spec = { size: MEMBERS, cluster, readinessGates: [{ type: 'AddonsReady' }] }
  const input = JSON.stringify({ apiVersion: 'kobe.kunobi.ninja/v1alpha1', kind: 'ClusterPool', metadata: POOL, spec })
  await kubectl(host.kubeconfigPath, ['apply', '-f', '-'], { input })
  await full()
}

function full(): Promise<boolean> {
  return eventually('the pool is full', 60_000 + MEMBERS * 6000, async () => {
    await pause(1000)
    const { status } = await client.get(CLUSTER_POOLS, POOL)
    if ((status?.ready ?? 0) < MEMBERS) throw new Error(JSON.stringify(status))
    return true
  })
}

/** One lease a second. */
async function churn(): Promise<void> {
  for (let count = 0; count < LEASES_PER_ROUND; count++) await Promise.all([leaseAndRelease(), pause(1000)])
  await full()
}

async function leaseAndRelease(): Promise<void> {
  const { id } = JSON.parse(await callApi({ ...api, method: 'POST', path: '/v1/leases' }, { profile: POOL.name }))
  const { phase, kubeconfig } = JSON.parse(await callApi({ ...api, path: `/v1/leases/${id}?wait=60s` }))
  if (phase !== 'Bound') throw new Error(`${id} is ${phase}`)
  await callApi({ ...api, path: `/connect/${id}/api`, token: parse(kubeconfig).users[0].user.token })
  await callApi({ ...api, method: 'DELETE', path: `/v1/leases/${id}` })
}

/** Returns the resource usage of the operator's process, which is the first process in its container. */
async function usage() {
  const proc = await host.kubectl([
    '-n',
    NAMESPACE,
    'exec',
    'deployment/kobe',
    '--',
    'cat',
    '/proc/1/stat',
    '/proc/1/status',
  ])
  const [user, system] = proc.split(') ')[1]!.split(' ').slice(11, 13)
  const mebibytes = (field: string) => Math.round(Number(proc.match(`${field}:\\s+(\\d+)`)?.[1]) / 1024)
  const memory = { residentMiB: mebibytes('VmRSS'), peakMiB: mebibytes('VmHWM') }
  return { at: performance.now(), cpuMs: (Number(user) + Number(system)) * 10, memory }
}

async function measure(phase: string, work: () => Promise<unknown>) {
  const before = await usage()
  await work()
  const { at, cpuMs, memory } = await usage()
  const restarts = await host.kubectl(['-n', NAMESPACE, 'get', 'pods', '-o=jsonpath={..restartCount}'])
  if (restarts !== '0') throw new Error(`the operator was restarted during "${phase}"`)
  const seconds = (at - before.at) / 1000
  const result = {
    phase,
    seconds: Math.round(seconds),
    millicores: Math.round((cpuMs - before.cpuMs) / seconds),
    ...memory,
  }
  console.error(JSON.stringify(result))
  return result
}
