import { ignoreError } from '../../../client/errors.ts'
import { type CommandContext, defineCommand, durationOption } from '../../define-command.ts'
import { OPERATION_ARGUMENT } from '../../nodes/cluster-argument.ts'
import { findOperation, type OperationAnswer } from '../../nodes/find-operation.ts'
import { secondCancel, watchOperation } from '../../terminal/live/watch-operation.ts'
import { RUN_TARGET_OPTIONS, requireName, targetsRun } from './kubeconfig-options.ts'

export const cancelCommand = defineCommand({
  details: [
    'Nodes in progress finish first; a later rollout picks up the rest. With --wait, follows the operation until it ends',
    'and exits with 0, or with 9 if it fails. A second cancel ends the wait for a node that does not come back or join.',
    'That node stays out of service, and the next operation takes it first.',
    '',
    'With --context or --kubeconfig, it cancels a run of `kobe node maintain` or `retire`. If that run does not answer, the',
    'request is stored for it and the exit code is 5. --wait exits with 0 only once none of its commands can still run.',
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
    if (targetsRun(input) && input.options.file)
      return await (await import('./run/every-cluster.ts')).cancelFile(context, input)
    if (targetsRun(input)) return await (await import('./run/steer-run.ts')).cancelRun(context, input)
    const { output } = context
    const timeoutMs = durationOption(input, 'timeout')
    const { name, cancelRequested: isSecond } = await findOperation(context, requireName(input), { orLast: false })
    const operation = await cancel(context, name, isSecond)
    if (input.options.wait !== true && timeoutMs === undefined)
      return await output.result(operation, () => output.line(cancelText(operation, isSecond)))
    if (!operation.ended && !isSecond) output.note(secondCancel(operation.cluster))
    return await watchOperation(context, { operation, timeoutMs, isCancelWanted: true })
  },
})

/** Cancels a node operation and returns it. If the operation has already ended, it is returned unchanged. */
async function cancel({ call }: CommandContext, name: string, isSecond: boolean): Promise<OperationAnswer> {
  const input = { params: { name } }
  // The server does not count requests, because a retry after a lost response would look like a second cancel.
  const query = isSecond ? { stopWaiting: 'true' as const } : {}
  const cancelled = await call('cancelOperation', { ...input, query }).catch(
    ignoreError(({ reason }) => reason === 'operation_ended'),
  )
  return cancelled ?? (await call('getOperation', input))
}

function cancelText({ type, name, cluster, phase, ended }: OperationAnswer, isSecond: boolean): string {
  const subject = `${type} ${name} of ${cluster}`
  if (ended) return `${subject} has ended already: ${phase}`
  const watch = `\`kobe node status ${cluster} --follow\` watches it`
  return isSecond
    ? `${subject} no longer waits for nodes to come back or join; ${watch}`
    : `${subject} ends after the nodes in flight; ${watch}, and ${secondCancel(cluster)}`
}
