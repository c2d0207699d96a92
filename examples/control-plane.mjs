// Starts a Kubernetes API server inside this process and runs kubectl against it.
import { execFile } from 'node:child_process'
import { rm, writeFile } from 'node:fs/promises'
import { promisify } from 'node:util'
import { createPki, renderKubeconfig, startControlPlane } from 'kobe/control-plane'

const pki = await createPki({ hosts: [] })
const server = await startControlPlane({
  storage: { type: 'memory' },
  tls: { cert: pki.servingCert, key: pki.servingKey },
  clientCa: pki.caCert,
})
const admin = { caCert: pki.caCert, clientCert: pki.adminCert, clientKey: pki.adminKey }
await writeFile('test.kubeconfig', renderKubeconfig({ name: 'test', server: server.url, ...admin }), { mode: 0o600 })

try {
  // Not execFileSync: that would block the server, which shares this event loop.
  const { stdout } = await promisify(execFile)('kubectl', ['--kubeconfig', 'test.kubeconfig', 'get', 'namespaces'])
  process.stdout.write(stdout)
} finally {
  await server.close()
  await rm('test.kubeconfig')
}
