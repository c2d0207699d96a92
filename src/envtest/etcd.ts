/** Stands in for etcd. It only answers envtest's health check, and tells the API server in which folder to keep its objects. */
import { once } from 'node:events'
import { existsSync, mkdirSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { text } from 'node:stream/consumers'
import { isRecord } from '../base/is-record.ts'
import { parseJson } from '../base/parse-json.ts'
import { unbracketed } from '../base/unbracketed.ts'
import { nodeHttp } from '../net/node-http.ts'
import { type Flags, required } from './flags.ts'
import { type Report, Unsupported } from './setup.ts'

const DIRECT_USE = 'a program connected to etcd, whose API the stand-in does not serve'

export function serveEtcd(flags: Flags, report: Report): void {
  const { hostname, port } = plainUrl(flags, 'listen-client-urls')
  const dataDir = resolve(required(flags, 'data-dir'))
  if (existsSync(join(dataDir, 'member')))
    throw new Unsupported(`--data-dir=${dataDir} holds the data of a real etcd, which Kobe cannot read`)
  mkdirSync(dataDir, { recursive: true, mode: 0o700 })
  nodeHttp
    .createServer(({ url }, response) => {
      if (url === '/health') return response.end(JSON.stringify({ health: 'true', dataDir }))
      if (url?.startsWith('/v3')) report('refused', DIRECT_USE)
      return response.writeHead(404).end()
    })
    .on('clientError', (error: NodeJS.ErrnoException, socket) => {
      // gRPC begins with the preface of HTTP/2.
      if (error.code === 'HPE_PAUSED_H2_UPGRADE') report('refused', DIRECT_USE)
      socket.destroy()
    })
    .listen(Number(port), unbracketed(hostname))
}

/** Objects live in etcd's folder, so that they survive a restart of the API server and go when envtest cleans up. */
export async function askForDataDir(flags: Flags): Promise<string> {
  const url = new URL('/health', plainUrl(flags, 'etcd-servers'))
  const [response] = await once(nodeHttp.get(url, { agent: false }), 'response')
  const health = parseJson(await text(response))
  if (isRecord(health) && typeof health['dataDir'] === 'string') return health['dataDir']
  throw new Unsupported("--etcd-servers leads to a real etcd, which Kobe's API server cannot use")
}

function plainUrl(flags: Flags, name: string): URL {
  const url = URL.parse(required(flags, name))
  if (url?.protocol !== 'http:') throw new Unsupported(`--${name} is supported only with one http:// URL`)
  return url
}
