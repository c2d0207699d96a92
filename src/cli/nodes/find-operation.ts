/** Finds a node operation by its own name, or by the name of the cluster that it runs on. */

import type { Answer } from '../../client/api.ts'
import { ignoreError } from '../../client/errors.ts'
import type { CommandContext } from '../define-command.ts'
import { EXIT, UserError } from '../user-error.ts'

export type OperationAnswer = Answer<'getOperation'>

/** A `catch` handler that turns a 404 into undefined. `route_not_found` is still thrown, because it means that the server is too old. */
const ifUnknown = ignoreError(({ status, reason }) => status === 404 && reason !== 'route_not_found')

/**
 * Returns the operation that `name` refers to. The name is first tried as a cluster's, which yields the operation
 * running on it; an operation's own name is its cluster's name plus a suffix. With `orLast`, an idle cluster yields its
 * last operation, preferring one that was not refused.
 */
export async function findOperation(
  { call, output }: CommandContext,
  name: string,
  { orLast }: { readonly orLast: boolean },
): Promise<OperationAnswer> {
  const holder = await call('getCluster', { params: { name } }).catch(ifUnknown)
  if (holder === undefined) return (await call('getOperation', { params: { name } }).catch(ifUnknown)) ?? unknown(name)
  if (holder.operation !== undefined) return await call('getOperation', { params: { name: holder.operation.name } })
  const { operations } = await call('listOperations', { query: { cluster: name } })
  const last = operations.find(({ refused }) => !refused) ?? operations[0]
  if (orLast) noteIfEarlier(output, holder, last)
  if (last !== undefined && (orLast || !last.ended)) return last
  throw new UserError(
    orLast ? `no operation has run on ${name}` : `no operation holds ${name}: it is ${holder.state}`,
    { fix: `\`kobe node plan ${name}\` shows what a rollout would do`, exitCode: EXIT.notFound },
  )
}

/** Warns if the operation being shown is older than the cluster's last one, as when the last one has been deleted. */
function noteIfEarlier(
  output: CommandContext['output'],
  { lastOperation }: Answer<'getCluster'>,
  shown: OperationAnswer | undefined,
): void {
  if (shown?.endedAt && lastOperation && shown.name !== lastOperation.name && shown.endedAt < lastOperation.endedAt)
    output.note(`kobe: this is ${shown.name}; the last operation that ran was ${lastOperation.name}`)
}

function unknown(name: string): never {
  throw new UserError(`neither a cluster nor an operation is called ${name}`, {
    why: 'or your AccessPolicy does not let you see it',
    fix: '`kobe cluster list` and `kobe node status` show those that you may see',
    exitCode: EXIT.notFound,
  })
}
