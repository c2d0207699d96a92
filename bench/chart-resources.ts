/**
 * Memory and CPU of the leader with 100 k3s members, against the chart's requests. The compiled operator runs with the chart's
 * arguments and rights on a real API server; the members' pods and API servers are played. The reference is the same
 * process without a pool.
 */
import { readFileSync } from 'node:fs'
import { loadavg } from 'node:os'
import { join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { parse } from 'yaml'
import { ensureKubectl } from '../scripts/assets/kubectl.ts'
import { SECRETS } from '../src/api/core-resources.ts'
import { CLUSTER_POOLS } from '../src/api/v1alpha1/resources.ts'
import { createKubeClient } from '../src/kube/kube-client.ts'
import { secretText } from '../src/kube/secret-data.ts'
import { callApi } from '../test/e2e/install/support.ts'
import { CHART, deployChart, NAMESPACE, startReplica } from '../test/support/helm.ts'
import { startRealPair } from '../test/support/real-pair.ts'
import { eventually, kubectl, NODE, ok, ROOT } from '../test/support/run.ts'
import { playMembers } from './support/played-members.ts'

const MEMBERS = Number(process.argv[2] ?? 100)
const POOL = { namespace: NAMESPACE, name: 'bench' }

ensureKubectl(ROOT)
await ok(NODE, [join(ROOT, 'scripts', 'build.ts')], { timeoutMs: 300_000 })
await using cleanup = new AsyncDisposableStack()
const host = await startRealPair({
  controllers: 'statefulset,serviceaccount,garbagecollector',
  flags: ['--allow-privileged'],
})
cleanup.defer(host.stop)
const client = cleanup.adopt(createKubeClient({ kubeconfigPath: host.kubeconfigPath }), (open) => open.close())
await deployChart(host.kubeconfigPath)
cleanup.defer(await playMembers(client, 'kobe-members'))
const operator = await startReplica(host, join(ROOT, 'dist', 'main.js'))
cleanup.defer(operator.stop)
const port = await operator.serving()
const admin = await client.get(SECRETS, { namespace: NAMESPACE, name: 'kobe-admin' })
const { token, ca_data: ca } = JSON.parse(secretText(admin, 'config.json')!).targets.kobe
const api = { host: '127.0.0.1', name: 'localhost', port, token, ca }

const phases = [
  await measure('no pool', () => pause(20_000)),
  await measure('filling the pool', fill),
  await measure('all members idle', () => pause(60_000)),
  await measure('10 leases and their replacements', async () => {
    for (let count = 0; count < 10; count++) await Promise.all([leaseAndRelease(), pause(6000)])
    await full()
  }),
]
const { resources } = parse(readFileSync(join(CHART, 'values.yaml'), 'utf8'))
console.log(
  JSON.stringify({ bench: 'chart-resources', members: MEMBERS, load: loadavg()[0], resources, phases }, null, 2),
)

async function fill(): Promise<void> {
  const cluster = { version: 'v1.34.3+k3s1', expose: { exposeType: 'LoadBalancer' } }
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

async function leaseAndRelease(): Promise<void> {
  const { id } = JSON.parse(await callApi({ ...api, method: 'POST', path: '/v1/leases' }, { profile: POOL.name }))
  const { phase } = JSON.parse(await callApi({ ...api, path: `/v1/leases/${id}?wait=60s` }))
  if (phase !== 'Bound') throw new Error(`${id} is ${phase}`)
  await callApi({ ...api, method: 'DELETE', path: `/v1/leases/${id}` })
}

async function measure(phase: string, work: () => Promise<unknown>) {
  const proc = (file: string) => readFileSync(`/proc/${operator.pid}/${file}`, 'utf8')
  const cpuMs = () => {
    const [user, system] = proc('stat').split(') ')[1]!.split(' ').slice(11, 13)
    return (Number(user) + Number(system)) * 10
  }
  const mebibytes = (field: string) => Math.round(Number(proc('status').match(`${field}:\\s+(\\d+)`)?.[1]) / 1024)
  const [cpuBefore, before] = [cpuMs(), performance.now()]
  await work()
  const seconds = (performance.now() - before) / 1000
  const millicores = Math.round((cpuMs() - cpuBefore) / seconds)
  const result = {
    phase,
    seconds: Math.round(seconds),
    millicores,
    residentMiB: mebibytes('VmRSS'),
    peakMiB: mebibytes('VmHWM'),
  }
  console.error(JSON.stringify(result))
  return result
}
