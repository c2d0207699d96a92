/**
 * Generates the passwords and certificate authorities of a k3s member. Because the operator creates the CAs itself,
 * nothing in the pod has to hand out a kubeconfig.
 */

import { randomBytes } from 'node:crypto'
import { createPki } from '../../pki/index.ts'

export const newPassword = (bytes = 32): string => randomBytes(bytes).toString('hex')

export const newTokens = (): Record<string, string> => ({ token: newPassword(), 'node-password': newPassword(16) })

/**
 * Returns the content of a member's `authorities` Secret. The entries of the two CAs have the file names that k3s
 * expects. The admin certificate and key are not mounted into the member's pods.
 */
export async function newAuthorities(): Promise<Record<string, string>> {
  const server = await createPki({ commonName: 'k3s-server-ca', hosts: [] })
  const client = await createPki({ commonName: 'k3s-client-ca', hosts: [] })
  return {
    'server-ca.crt': server.caCert,
    'server-ca.key': server.caKey,
    'client-ca.crt': client.caCert,
    'client-ca.key': client.caKey,
    'admin.crt': client.adminCert,
    'admin.key': client.adminKey,
  }
}
