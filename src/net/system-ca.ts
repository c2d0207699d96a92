import { existsSync } from 'node:fs'
import tls from 'node:tls'
import { once } from '../base/once.ts'
import { processEnv } from '../config.ts'
import { readBoundedFile } from './bounded-read.ts'

const BUNDLES = ['/etc/ssl/certs/ca-certificates.crt', '/etc/pki/tls/certs/ca-bundle.crt', '/etc/ssl/cert.pem']

/**
 * Returns the trusted CAs in PEM: those of Node.js, plus those of the operating system, which Node.js ignores by
 * default but kubectl trusts.
 */
export const systemCertificates = once((): string[] => {
  if (typeof tls.getCACertificates === 'function')
    return [...new Set([...tls.getCACertificates(), ...tls.getCACertificates('system')])]
  // Node.js 20 has no API for the system's trust store, so read the usual bundle files instead.
  const env = processEnv()
  const files = [env['SSL_CERT_FILE'] || BUNDLES.find(existsSync), env['NODE_EXTRA_CA_CERTS']]
  return [
    ...tls.rootCertificates,
    ...files.flatMap((file) => (file && existsSync(file) ? readBoundedFile(file).toString() : [])),
  ]
})
