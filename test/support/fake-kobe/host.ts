/**
 * Runs an in-memory API server in its own process, so that it outlives the operators. The argument is the path to write the kubeconfig to.
 * It replies to any message with the CPU time it has used.
 */

import { writeFileSync } from 'node:fs'
import { flushCompileCache } from 'node:module'
import { createPki, renderKubeconfig, startControlPlane } from '../../../src/embedded-kubernetes/control-plane/index.ts'

const [kubeconfigPath = ''] = process.argv.slice(2)
const pki = await createPki({ hosts: ['127.0.0.1'] })
const { url } = await startControlPlane({
  storage: { type: 'memory' },
  tls: { cert: pki.servingCert, key: pki.servingKey },
  clientCa: pki.caCert,
  watchHistory: 32_768,
})
const client = { clientCert: pki.adminCert, clientKey: pki.adminKey }
writeFileSync(kubeconfigPath, renderKubeconfig({ server: url, caCert: pki.caCert, name: 'host', ...client }), {
  mode: 0o600,
})
process.on('message', () => {
  const { user, system } = process.cpuUsage()
  process.send?.({ cpuMs: (user + system) / 1000 })
})
process.on('disconnect', () => process.exit(0))
// Tests kill this process, so Node would not write the cache at exit.
flushCompileCache()
process.send?.({ ready: true })
