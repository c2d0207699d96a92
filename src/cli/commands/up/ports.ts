/** Chooses the HTTP and HTTPS ports of `kobe up`. The ports of the last start are preferred, because existing kubeconfigs contain them. */
import { createServer } from 'node:net'
import { codeOf } from '../../../base/error-code.ts'
import type { KubeClient } from '../../../kube/client/client.ts'
import { describeLeases, listHeldLeases } from '../../local-kobe/held-leases.ts'
import type { UpSettings } from '../../local-kobe/settings.ts'
import { DEFAULT_HTTP_PORT, DEFAULT_HTTPS_PORT, type UpContext } from '../../local-kobe/up-options.ts'

export async function choosePorts(
  { options, context: { output } }: Pick<UpContext, 'options' | 'context'>,
  settings: UpSettings,
  client: KubeClient,
): Promise<{ httpsPort: number; httpPort: number }> {
  async function choose(name: 'httpsPort' | 'httpPort', host: string, usual: number): Promise<number> {
    const given = options[name]
    const last = settings[name]
    if (given !== 0 || !last) return given ?? (last || usual)
    if (!(await isTaken(host, last))) return last
    output.note(`warning: port ${last} of the last start is taken by another program, so Kobe uses a free one`)
    return 0
  }
  const httpPort = await choose('httpPort', '127.0.0.1', DEFAULT_HTTP_PORT)
  const httpsPort = await choose('httpsPort', options.listen, DEFAULT_HTTPS_PORT)
  const hasMoved =
    settings.httpsPort !== undefined && httpsPort !== settings.httpsPort && options.publicUrl === undefined
  const leases = hasMoved ? await listHeldLeases(client, options.namespace) : []
  if (leases.length > 0)
    output.note([
      ...describeLeases(
        leases,
        (count) => `warning: the kubeconfigs of ${count} name port ${settings.httpsPort}, and no longer work`,
      ),
      '`kobe wait lease <id> --kubeconfig <file>` writes a new one.',
    ])
  return { httpsPort, httpPort }
}

/**
 * Returns true if another program listens on the port. Any other error counts as free here, because it recurs and is
 * reported when Kobe itself listens.
 */
function isTaken(host: string, port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const probe = createServer((socket) => socket.destroy())
    probe.once('error', (error) => resolve(codeOf(error) === 'EADDRINUSE'))
    probe.listen({ host, port }, () => probe.close(() => resolve(false)))
  })
}
