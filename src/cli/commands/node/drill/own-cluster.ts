/**
 * Connects to a temporary cluster whose workers Kobe can switch on and off (one started with `--kubernetes` and
 * `--nodes`), and refuses any other cluster.
 */

import { NODE_API } from '../../../../api/node-api.ts'
import { isKubeError } from '../../../../kube/errors.ts'
import type { CommandContext, CommandInput } from '../../../define-command.ts'
import type { UserCluster } from '../../../host/user-cluster.ts'
import { clusterError, connectUserCluster } from '../../../host/user-cluster.ts'
import { EXIT, UserError } from '../../../user-error.ts'
import { clusterChoice } from '../kubeconfig-options.ts'

export async function withOwnCluster<T>(
  context: CommandContext,
  input: CommandInput,
  use: (cluster: UserCluster) => Promise<T>,
): Promise<T> {
  const closing = new AbortController()
  const close = (): void => closing.abort()
  const cluster = connectUserCluster({ ...context, signal: closing.signal }, clusterChoice(context, input))
  try {
    context.signal.addEventListener('abort', close)
    await requireNodeApi(cluster)
    // From here on, Ctrl-C does not close the connection, because an interrupted drill still needs it to clean up.
    context.signal.removeEventListener('abort', close)
    return await use(cluster)
  } catch (error) {
    if (closing.signal.aborted) context.signal.throwIfAborted()
    throw clusterError(cluster, error, "use the lease's own kubeconfig")
  } finally {
    close()
  }
}

async function requireNodeApi({ client, context }: UserCluster): Promise<void> {
  try {
    await client.raw('GET', NODE_API.root)
  } catch (error) {
    if (!isKubeError(error, 'NotFound')) throw error
    throw new UserError(`context ${context} is not a cluster whose workers Kobe can switch`, {
      why: 'this works only for a cluster of --kubernetes with --nodes; nothing was changed',
      fix: 'run it under `kobe with-lease --local --kubernetes default --nodes 3`; for a standing cluster, see `kobe node maintain`',
      exitCode: EXIT.refused,
    })
  }
}

/**
 * Returns a `catch` handler that turns an HTTP 400 from the cluster's node API into a refusal for the user, with the
 * server's message as the reason.
 */
export const refusedAs =
  (message: string, fix: string) =>
  (error: unknown): never => {
    if (!isKubeError(error, 'BadRequest')) throw error
    throw new UserError(message, { why: error.details.message, fix, exitCode: EXIT.refused })
  }
