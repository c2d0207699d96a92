/** A `kobe up` that several people use, each with a token of their own. */
import { readFileSync, writeFileSync } from 'node:fs'
import type { ClientRequest, IncomingMessage } from 'node:http'
import { request } from 'node:https'
import { join } from 'node:path'
import { eventually, kubectl, type Result } from '../run.ts'
import { createTestKobe, type TestKobe } from './kobe.ts'

export interface Lease {
  readonly id: string
  readonly kubeconfigPath: string
}

interface Sent {
  readonly token?: string
  readonly headers?: Record<string, string>
  readonly body?: string
  readonly timeoutMs?: number
}

export interface SharedServer {
  readonly kobe: TestKobe
  readonly pid: number
  readonly adminToken: string
  /** kubectl on the host, in Kobe's namespace. */
  host(args: string, input?: string): Promise<string>
  /** Creates a policy and a Secret with this name. The token is `token-of-<name>`. */
  addUser(name: string): Promise<void>
  as(name: string, ...args: string[]): Promise<Result>
  lease(name: string, ...args: string[]): Promise<Lease>
  /** Sends the headers and leaves the request open until `close`. */
  open(method: string, path: string, sent?: Sent): { request: ClientRequest; response: Promise<IncomingMessage> }
  send(method: string, path: string, sent?: Sent): Promise<{ status: number; text: string }>
  close(): Promise<void>
}

export const pool = (name: string, isolation: string): string => `
apiVersion: kobe.kunobi.ninja/v1alpha1
kind: ClusterPool
metadata: { name: ${name} }
spec:
  size: 2
  backend: { type: embedded, embedded: { isolation: ${isolation}, storage: memory } }
  cluster: { version: v1.36.3 }
`
const user = (name: string) => `
apiVersion: v1
kind: Secret
metadata: { name: ${name} }
stringData: { token: token-of-${name} }
---
apiVersion: kobe.kunobi.ninja/v1alpha1
kind: AccessPolicy
metadata: { name: ${name} }
spec:
  auth: { token: { secretRef: ${name} } }
  rules: [{ pools: ["*"], maxTtl: 24h, maxConcurrentLeases: 5 }]
`

export const tokenOf = ({ kubeconfigPath }: Lease): string =>
  /token: "?([^"\s]+)/.exec(readFileSync(kubeconfigPath, 'utf8'))?.[1] ?? ''

export async function startSharedServer(args: readonly string[] = [], kobe = createTestKobe()): Promise<SharedServer> {
  const running = await kobe.up(['--no-pool', '--memory', ...args]).catch(async (error: unknown) => {
    await kobe.dispose()
    throw error
  })
  const host: SharedServer['host'] = (line, input = '') =>
    kubectl(kobe.hostKubeconfig, ['-n', 'kobe-system', ...line.split(' ')], { env: kobe.env, input })
  await host('apply -f -', pool('shared', 'shared'))
  const as: SharedServer['as'] = (name, ...words) => kobe.cli(...words, '--token-file', join(kobe.dir, `${name}.token`))
  const url = /(https:\S+)\/connect/.exec(running.output())?.[1] ?? ''
  const client = createClient(url, readFileSync(join(kobe.stateDir, 'tls', 'ca.crt'), 'utf8'))
  return {
    ...client,
    kobe,
    pid: running.pid,
    adminToken: atob(await host('get secret kobe-local-admin -o jsonpath={.data.token}')),
    host,
    as,
    async addUser(name) {
      writeFileSync(join(kobe.dir, `${name}.token`), `token-of-${name}\n`)
      await host('apply -f -', user(name))
      const accepted = async () => (await client.send('GET', '/v1/leases', { token: `token-of-${name}` })).status
      await eventually(`the policy of ${name} counts`, 40_000, async () => (await accepted()) === 200)
    },
    async lease(name, ...words) {
      const { code, stdout, stderr } = await as(name, 'lease', 'shared', '-o', 'json', ...words)
      if (code !== 0) throw new Error(`${name} got no lease: ${stderr}`)
      return JSON.parse(stdout)
    },
    async close() {
      client.hangUp()
      await kobe.dispose()
    },
  }
}

function createClient(url: string, ca: string) {
  const opened: ClientRequest[] = []
  const begin = (method: string, path: string, { token, headers, timeoutMs = 120_000 }: Sent = {}) => {
    const authorization = token === undefined ? {} : { authorization: `Bearer ${token}` }
    const sent = request(`${url}${path}`, {
      method,
      ca,
      signal: AbortSignal.timeout(timeoutMs),
      headers: { ...authorization, ...headers },
    })
    const response = new Promise<IncomingMessage>((resolve, reject) => {
      sent.once('response', resolve).once('upgrade', resolve).on('error', reject)
    })
    return { request: sent, response }
  }
  return {
    open(method: string, path: string, options?: Sent) {
      const begun = begin(method, path, options)
      opened.push(begun.request)
      begun.request.flushHeaders()
      // Hanging up rejects the responses that nobody waits for.
      begun.response.catch(() => undefined)
      return begun
    },
    async send(method: string, path: string, options?: Sent) {
      const begun = begin(method, path, options)
      begun.request.end(options?.body)
      const response = await begun.response
      return { status: response.statusCode ?? 0, text: Buffer.concat(await response.toArray()).toString() }
    },
    hangUp() {
      for (const one of opened) one.destroy()
    },
  }
}
