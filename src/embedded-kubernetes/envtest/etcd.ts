/**
 * Replaces the etcd binary that envtest starts. It stores nothing: it answers envtest's health check, and tells the API
 * server in which folder to keep its objects.
 */
import { once } from 'node:events'
import { existsSync, mkdirSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { text } from 'node:stream/consumers'
import { isRecord } from '../../base/is-record.ts'
import { parseJson } from '../../base/parse-json.ts'
import { unbracketed } from '../../base/unbracketed.ts'
import { nodeHttp } from '../../net/node-http.ts'
import { type Flags, required } from './flags.ts'
import { type Report, type Setup, Unsupported } from './setup.ts'

const DIRECT_USE = 'a program connected to etcd, whose API the stand-in does not serve'

/**
 * Matches the etcd flags that can be ignored, because they concern only addresses, logs, the disk or elections. Other
 * flags, such as size limits, could change what a client of the API server sees.
 */
const HARMLESS_FLAG =
  /^(data-dir|wal-dir|name|.*-urls|initial-cluster.*|log.*|debug|unsafe-no-fsync|heartbeat-interval|election-timeout)$/

export function serveEtcd(flags: Flags, { ignoredFlags }: Setup, report: Report): void {
  const refused = [...flags.keys()].filter((name) => !HARMLESS_FLAG.test(name) && !ignoredFlags.includes(name))
  if (refused.length > 0) throw new Unsupported(`the stand-in for etcd does not support --${refused.join(', --')}`)
  const { hostname, port } = plainUrl(flags, 'listen-client-urls')
  const dataDir = resolve(required(flags, 'data-dir'))
  if (existsSync(join(dataDir, 'member')))
    throw new Unsupported(`--data-dir=${dataDir} holds the data of a real etcd, which Kobe cannot read`)
  mkdirSync(dataDir, { recursive: true, mode: 0o700 })
  nodeHttp
    .createServer(({ url }, response) => {
      if (url === '/health') return response.end(JSON.stringify({ health: 'true', dataDir }))
      if (url === '/lifetime') return response.flushHeaders()
      if (url?.startsWith('/v3')) report('refused', DIRECT_USE)
      return response.writeHead(404).end()
    })
    .on('clientError', (error: NodeJS.ErrnoException, socket) => {
      // This error means that a gRPC client has connected, because gRPC begins with the HTTP/2 preface.
      if (error.code === 'HPE_PAUSED_H2_UPGRADE') report('refused', DIRECT_USE)
      socket.destroy()
    })
    .listen(Number(port), unbracketed(hostname))
}

/**
 * Asks the etcd stand-in for its data directory. The API server stores its objects there, so that they survive its
 * restart and are deleted when envtest cleans up.
 */
export async function askForDataDir(flags: Flags): Promise<string> {
  const url = new URL('/health', plainUrl(flags, 'etcd-servers'))
  const [response] = await once(nodeHttp.get(url, { agent: false }), 'response')
  const health = parseJson(await text(response))
  if (isRecord(health) && typeof health['dataDir'] === 'string') return health['dataDir']
  throw new Unsupported("--etcd-servers leads to a real etcd, which Kobe's API server cannot use")
}

/**
 * Makes this process fail when the etcd stand-in stops. If the API server kept working, a test that stops etcd to cause
 * an outage would pass without any outage.
 */
export function endWithEtcd(flags: Flags): void {
  const fail = () => {
    throw new Error('etcd was stopped, so its API server has ended; start both again')
  }
  const url = new URL('/lifetime', plainUrl(flags, 'etcd-servers'))
  nodeHttp.get(url, { agent: false }, (response) => response.resume().on('error', fail))
}

function plainUrl(flags: Flags, name: string): URL {
  const url = URL.parse(required(flags, name))
  if (url?.protocol !== 'http:') throw new Unsupported(`--${name} is supported only with one http:// URL`)
  return url
}
