/** Finds an operation by its name, or by the name of the cluster that it holds. */

import type { Answer } from '../../client/api.ts'
import { ignoreError } from '../../client/errors.ts'
import type { CommandContext } from '../define-command.ts'
import { EXIT, UserError } from '../user-error.ts'

export type OperationAnswer = Answer<'getOperation'>

/** `route_not_found` means that the server is too old, which must be reported. */
const ifUnknown = ignoreError(({ status, reason }) => status === 404 && reason !== 'route_not_found')

/**
 * A cluster of this name takes precedence: names of operations begin with the name of their cluster and are longer. With
 * `orLast`, a cluster that no operation holds yields its last one, which is a refused request only if there is no other.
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

/** The last operation may have been deleted. */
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
