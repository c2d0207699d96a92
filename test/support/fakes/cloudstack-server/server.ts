/** A CloudStack management server for tests, on a free loopback port. */
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { text } from 'node:stream/consumers'
import { ApiFailure, Cloud } from './cloud.ts'
import { commandsOf } from './commands.ts'
import { isAuthentic } from './signature.ts'

const omitEmptyLists = (_key: string, value: unknown) =>
  Array.isArray(value) && value.length === 0 ? undefined : value

/** The keys of a map, such as `details[0].cpuNumber`, keep their case. */
const lowerCaseName = (name: string): string => name.replace(/^[^.]+/, (root) => root.toLowerCase())

export async function startCloudStack(cleanup: AsyncDisposableStack): Promise<{ cloud: Cloud; url: string }> {
  const cloud = new Cloud()
  const commands = commandsOf(cloud)

  function execute(method: string, received: URLSearchParams, params: Record<string, string>): object {
    const { command = '', id = '' } = params
    if (!isAuthentic(received, params)) throw new ApiFailure(401, 'unable to verify the credentials or the signature')
    if (!Object.hasOwn(commands, command)) throw new ApiFailure(401, `the command ${command} is not available`)
    if (method !== 'POST' && !/^(list|query)/.test(command)) throw new ApiFailure(405, 'this command needs a POST')
    if (cloud.throttled) throw new ApiFailure(429, 'the API limit of the account is reached')
    cloud.requests.push(`${command} ${cloud.vms.get(id.replace('root-', ''))?.name ?? ''}`.trim())
    return commands[command]!(params)
  }

  const server = createServer(async (request, response) => {
    const [path, query = ''] = request.url!.split('?')
    // A client that is killed leaves a truncated request, which then fails the signature check.
    const received = new URLSearchParams(`${query}&${await text(request).catch(() => '')}`)
    const params = Object.fromEntries([...received].map(([name, value]) => [lowerCaseName(name), value]))
    if (path !== '/client/api' || params['response'] !== 'json') return response.writeHead(404).end('<html/>')
    const { command = 'error' } = params
    const key = `${command === 'updateVMAffinityGroup' ? 'updatevirtualmachine' : command.toLowerCase()}response`
    const send = (status: number, body: object) =>
      response
        .writeHead(status, { 'content-type': 'application/json' })
        .end(JSON.stringify({ [key]: body }, omitEmptyLists))
    try {
      const body = execute(request.method!, received, params)
      const meanwhile = cloud.beforeNextResponse.get(command)
      cloud.beforeNextResponse.delete(command)
      await meanwhile?.()
      return cloud.dropNext.delete(command) ? response.destroy() : send(200, body)
    } catch (error) {
      if (error instanceof ApiFailure) return send(error.body.errorcode, error.body)
      throw error
    }
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  cleanup.defer(() => server.close().closeAllConnections())
  return { cloud, url: `http://127.0.0.1:${(server.address() as AddressInfo).port}/client/api` }
}
