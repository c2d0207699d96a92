/** Creates an operation, then follows it or prints how to follow it. */

import { randomUUID } from 'node:crypto'
import { type CallOptions, CREATE_OPTIONS, type Input } from '../../client/api.ts'
import { type CommandContext, type CommandInput, durationOption, type OptionDefinition } from '../define-command.ts'
import { goesOn, type Watched, watchOperation } from '../terminal/live/watch-operation.ts'
import { EXIT, type ExitCode, usageError } from '../user-error.ts'
import { aboutCluster } from './cluster-argument.ts'
import type { OperationAnswer } from './find-operation.ts'

export type OperationRequest = Omit<Input<'createOperation'>['body'], 'idempotencyKey'>

export const EXIT_ON_FREEZE: OptionDefinition = {
  flags: '--exit-on-freeze',
  description: 'stop watching and exit with 8 when the operation is frozen; it stays frozen',
}

const FAIL_ON_LEFT_OUT: OptionDefinition = {
  flags: '--fail-on-left-out',
  description: 'exit with 9 also if the only nodes that were left out are annotated do-not-disrupt',
}

export const LEFT_OUT_OPTIONS: readonly OptionDefinition[] = [
  FAIL_ON_LEFT_OUT,
  { flags: '--no-fail-on-left-out', description: 'exit with 0 although nodes were left out' },
]

export const FOLLOW_OPTIONS: readonly OptionDefinition[] = [
  { flags: '--no-wait', description: 'return immediately; use `kobe node status <cluster> --follow` later' },
  {
    flags: '--timeout <duration>',
    description: 'stop watching after this long; the operation continues (default: never)',
  },
  EXIT_ON_FREEZE,
]

export interface Following {
  readonly wait: boolean
  readonly timeoutMs: number | undefined
  readonly exitOnFreeze?: boolean
  readonly failOnLeftOut?: Watched['failOnLeftOut']
  readonly forecast?: Watched['forecast']
}

export function followingOf(input: CommandInput): Following {
  const wait = input.options.wait !== false
  const timeoutMs = durationOption(input, 'timeout')
  const exitOnFreeze = input.options.exitOnFreeze === true
  const { failOnLeftOut } = input.options
  const option =
    (exitOnFreeze && EXIT_ON_FREEZE.flags) ||
    (failOnLeftOut && FAIL_ON_LEFT_OUT.flags) ||
    (timeoutMs !== undefined && '--timeout')
  if (wait || !option) return { wait, timeoutMs, exitOnFreeze, failOnLeftOut }
  throw usageError(`${option} cannot be combined with --no-wait`, 'remove one of them')
}

export async function beginAndFollow(
  context: CommandContext,
  request: OperationRequest,
  following: Following,
): Promise<ExitCode> {
  return await createAndFollow(context, request.cluster, following, (idempotencyKey, options) =>
    context.call('createOperation', { body: { ...request, idempotencyKey } }, options),
  )
}

export type CreateOperation = (idempotencyKey: string, options: CallOptions) => Promise<OperationAnswer>

export async function createAndFollow(
  context: CommandContext,
  cluster: string,
  { wait, ...watched }: Following,
  create: CreateOperation,
): Promise<ExitCode> {
  const operation = await aboutCluster(cluster, begin(context, cluster, create))
  if (wait) return await watchOperation(context, { operation, ...watched })
  await show(context, operation)
  return EXIT.ok
}

/**
 * Sends the request that creates the operation. It carries a random idempotency key, so that a retry does not create a
 * second operation.
 */
async function begin(
  { signal, output }: CommandContext,
  cluster: string,
  create: CreateOperation,
): Promise<OperationAnswer> {
  try {
    return await create(randomUUID(), CREATE_OPTIONS)
  } catch (error) {
    if (signal.aborted)
      output.note(`the operation may already have been created: \`kobe node status ${cluster}\` tells`)
    throw error
  }
}

async function show({ output, format }: CommandContext, operation: OperationAnswer): Promise<void> {
  if (format === 'json') output.event({ event: 'operation', operation })
  else if (format === 'yaml') await output.data(operation, 'yaml')
  else output.line(`${operation.type} ${operation.name} of ${operation.cluster} was created; ${goesOn(operation)}`)
}
