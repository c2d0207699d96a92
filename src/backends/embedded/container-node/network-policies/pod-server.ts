/**
 * Answers `announce-pod.sh`, the last network plugin of each node. A pod's containers start only after this answer, which
 * gives Kobe the time to write the pod's rules. The pod's status has its address only after its containers have started.
 */

import { once } from 'node:events'
import { createServer, type IncomingMessage } from 'node:http'
import { type AddressInfo, isIPv4 } from 'node:net'
import { errorMessage } from '../../../../base/error-message.ts'
import { readBounded } from '../../../../net/bounded-read.ts'
import type { Cluster } from '../cluster.ts'
import { writeSetting } from '../programs.ts'

/** The network of a pod, which the container runtime creates before the pod's containers. */
export type Sandbox = Readonly<Record<'id' | 'namespace' | 'name' | 'address', string>>

export interface SandboxListener {
  add(sandbox: Sandbox): Promise<void>
  remove(id: string): void
}

/** The part of a plugin's input that has the result of the plugins before it. */
interface PluginInput {
  readonly prevResult?: { readonly ips?: readonly { readonly address?: string }[] }
}

/** The code with which a network plugin tells the container runtime to try again later. */
const TRY_AGAIN = 11

export async function servePlugin({ control, machines }: Cluster, listener: SandboxListener): Promise<void> {
  const server = createServer(async (request, response) => {
    try {
      response.end(await answer(request, listener))
    } catch (error) {
      const msg = `Kobe cannot apply NetworkPolicies to the pod: ${errorMessage(error)}`
      response.writeHead(500).end(JSON.stringify({ code: TRY_AGAIN, msg }))
    }
  })
  // Only nodes may call, because a pod could otherwise claim the labels of another.
  server.on('connection', (socket) => {
    if (!machines.some(({ address }) => address === socket.remoteAddress)) socket.destroy()
  })
  await once(server.listen(0, control.address), 'listening')
  const { port } = server.address() as AddressInfo
  for (const machine of machines) writeSetting(machine, 'pod-server', `${control.address}/${port}`)
}

/** Returns what the plugin must print. For a new pod, that is the unchanged result of the plugins before it. */
async function answer(request: IncomingMessage, listener: SandboxListener): Promise<string> {
  const { prevResult }: PluginInput = JSON.parse(String(await readBounded(request, "the plugin's input")))
  const [, command, id = ''] = (request.url ?? '').split('/')
  if (command === 'DEL') listener.remove(id)
  if (command !== 'ADD') return ''
  const args = new URLSearchParams(String(request.headers['cni-args']).replaceAll(';', '&'))
  const [address = ''] = prevResult?.ips?.[0]?.address?.split('/') ?? []
  if (!isIPv4(address)) throw new Error('it has got no IPv4 address')
  const [namespace, name] = [args.get('K8S_POD_NAMESPACE'), args.get('K8S_POD_NAME')]
  if (namespace && name) await listener.add({ id, namespace, name, address })
  return JSON.stringify(prevResult)
}
