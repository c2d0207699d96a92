import { ignoreError } from '../../../client/errors.ts'
import { type CommandContext, defineCommand, durationOption } from '../../define-command.ts'
import { OPERATION_ARGUMENT } from '../../nodes/cluster-argument.ts'
import { findOperation, type OperationAnswer } from '../../nodes/find-operation.ts'
import { watchOperation } from '../../terminal/live/watch-operation.ts'
import { RUN_TARGET_OPTIONS, requireName, targetsRun } from './kubeconfig-options.ts'

export const cancelCommand = defineCommand({
  details: [
    'Nodes in progress finish first; a later rollout picks up the rest. With --wait, follows the operation until it ends',
    'and exits with 0, or with 9 if it fails.',
  ].join('\n'),
  examples: [
    ['kobe node cancel prod-1', 'the running operation of this cluster'],
    ['kobe node cancel prod-1 --wait', 'wait until it has released the cluster'],
    ['kobe node cancel --context prod', 'stop a run of `kobe node maintain`, as Ctrl-C would'],
  ],
  args: [{ ...OPERATION_ARGUMENT, required: false }],
  options: [
    { flags: '--wait', description: 'follow the operation until it ends' },
    { flags: '--timeout <duration>', description: 'stop following after this long; implies --wait' },
    ...RUN_TARGET_OPTIONS,
  ],
  async run(context, input) {
    // The import is lazy because the module pulls in a Kubernetes client, which most commands do not need.
    if (targetsRun(input)) return await (await import('./run/steer-run.ts')).cancelRun(context, input)
    const { output } = context
    const timeoutMs = durationOption(input, 'timeout')
    const { name } = await findOperation(context, requireName(input), { orLast: false })
    const operation = await cancel(context, name)
    if (input.options.wait === true || timeoutMs !== undefined)
      return await watchOperation(context, { operation, timeoutMs, isCancelWanted: true })
    return await output.result(operation, () => output.line(cancelText(operation)))
  },
})

/** Cancels a node operation and returns it. If the operation has already ended, it is returned unchanged. */
async function cancel({ call }: CommandContext, name: string): Promise<OperationAnswer> {
  const input = { params: { name } }
  const cancelled = await call('cancelOperation', input).catch(
    ignoreError(({ reason }) => reason === 'operation_ended'),
  )
  return cancelled ?? (await call('getOperation', input))
}

const cancelText = ({ type, name, cluster, phase, ended }: OperationAnswer): string =>
  ended
    ? `${type} ${name} of ${cluster} has ended already: ${phase}`
    : `${type} ${name} of ${cluster} ends after the nodes in flight; \`kobe node status ${cluster} --follow\` watches it`
