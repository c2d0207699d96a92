/** The host's API server, in the form that the connect proxy forwards to. */

import { Agent } from 'node:https'
import { omitUndefined } from '../../../base/omit-undefined.ts'
import { unbracketed } from '../../../base/unbracketed.ts'
import type { Guest } from '../../../http/connect/guest.ts'
import type { Connection } from '../../../kube/client/connection.ts'

/** Call it for each request, because the token rotates. */
export async function hostEndpoint(connection: Connection): Promise<Guest> {
  const { headers, cert, key } = await connection.credentials()
  const { hostname, port, pathname } = new URL(connection.server)
  const tls = { ...connection.trust, cert, key } as Guest['tls']
  const agent = new Agent(tls)
  return omitUndefined({
    hostname: unbracketed(hostname),
    port: Number(port || 443),
    basePath: pathname.replace(/\/+$/, ''),
    tls,
    token: headers['authorization']?.toString().replace(/^Bearer /, ''),
    agent,
    tokenAgent: agent,
  })
}
