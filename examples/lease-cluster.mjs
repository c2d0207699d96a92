// Leases a cluster, runs kubectl against it and releases it. Finds the endpoint as the kobe command does.
import { execFile } from 'node:child_process'
import { promisify } from 'node:util'
import { leaseCluster } from 'kobe/client'

const cluster = await leaseCluster({ pool: 'ci-small', ttl: '30m' })
try {
  const { stdout } = await promisify(execFile)('kubectl', ['--kubeconfig', cluster.kubeconfigPath, 'get', 'namespaces'])
  process.stdout.write(stdout)
} finally {
  await cluster.release()
}
