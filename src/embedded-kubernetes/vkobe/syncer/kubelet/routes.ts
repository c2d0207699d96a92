/** Translates a request to a kubelet into the request to the host's API that does the same. */

export interface KubeletRoute {
  readonly namespace: string
  readonly pod: string
  /** The name of the container, or undefined for port-forward. */
  readonly container: string | undefined
  readonly subresource: string
  /** The query for the host's API server. Unknown parameters are left out. */
  readonly query: URLSearchParams
}

const same = (...names: string[]): Record<string, string> => Object.fromEntries(names.map((name) => [name, name]))
const STREAMS = { input: 'stdin', output: 'stdout', error: 'stderr', tty: 'tty' }
const LOG = same('follow', 'previous', 'timestamps', 'sinceSeconds', 'sinceTime', 'tailLines', 'limitBytes', 'stream')

const ROUTES = new Map<string, { subresource: string; parameters: Record<string, string> }>([
  ['containerLogs', { subresource: 'log', parameters: LOG }],
  ['exec', { subresource: 'exec', parameters: { ...STREAMS, command: 'command' } }],
  ['attach', { subresource: 'attach', parameters: STREAMS }],
  ['portForward', { subresource: 'portforward', parameters: { port: 'ports' } }],
])
const PATH = /^\/(\w+)\/([a-z0-9-]+)\/([a-z0-9.-]+)(?:\/([a-z0-9-]+))?$/

/** Parses a kubelet URL for logs, exec, attach or port-forward. Returns undefined for any other, such as `/pods`, `/run` or `/metrics`. */
export function parseRoute(target: string): KubeletRoute | undefined {
  const url = URL.parse(target, 'https://kubelet')
  const [, name = '', namespace = '', pod = '', container] = PATH.exec(url?.pathname ?? '') ?? []
  const route = ROUTES.get(name)
  if (url === null || route === undefined || (container === undefined) !== (name === 'portForward')) return undefined
  const query = new URLSearchParams(container === undefined ? {} : { container })
  for (const [from, to] of Object.entries(route.parameters)) {
    for (const value of url.searchParams.getAll(from)) query.append(to, value)
  }
  return { namespace, pod, container, subresource: route.subresource, query }
}
