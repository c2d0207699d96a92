import { existsSync, readFileSync } from 'node:fs'
import tls from 'node:tls'
import { once } from '../base/once.ts'
import { processEnv } from '../config.ts'

const BUNDLES = ['/etc/ssl/certs/ca-certificates.crt', '/etc/pki/tls/certs/ca-bundle.crt', '/etc/ssl/cert.pem']

/** Node's own CAs plus the operating system's, which Node ignores by default and kubectl trusts. PEM. */
export const systemCertificates = once((): string[] => {
  if (typeof tls.getCACertificates === 'function')
    return [...new Set([...tls.getCACertificates(), ...tls.getCACertificates('system')])]
  // Node 20 cannot read the system's store.
  const env = processEnv()
  const files = [env['SSL_CERT_FILE'] || BUNDLES.find(existsSync), env['NODE_EXTRA_CA_CERTS']]
  return [
    ...tls.rootCertificates,
    ...files.flatMap((file) => (file && existsSync(file) ? readFileSync(file, 'utf8') : [])),
  ]
})
