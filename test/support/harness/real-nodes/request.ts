/** Single requests to servers in a real test cluster. */
import { get } from 'node:http'
import type { Node } from '../../../../src/api/builtin/node.ts'

export const addressOf = ({ status }: Node): string =>
  status!.addresses!.find(({ type }) => type === 'InternalIP')!.address

/** Returns `200`, or a description of the failure. Each request uses a new connection, and is never retried. */
export const request = (host: string, port: number) =>
  new Promise<string>((resolve) => {
    const options = { host, port, agent: false, signal: AbortSignal.timeout(5_000) }
    get(options, (response) => resolve(String(response.resume().statusCode))).on('error', (error) =>
      resolve(error.message),
    )
  })
