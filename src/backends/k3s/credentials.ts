/** The operator creates a member's certificate authorities, so nothing in the pod has to hand out a kubeconfig. */

import { randomBytes } from 'node:crypto'
import { createPki } from '../../pki/index.ts'

export const newPassword = (bytes = 32): string => randomBytes(bytes).toString('hex')

export const newTokens = (): Record<string, string> => ({ token: newPassword(), 'node-password': newPassword(16) })

/** The keys are the file names that k3s expects. The admin pair is never mounted. */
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
