/** Implements `kobe node power`, which stops, starts or restarts a worker of a temporary cluster. */

import { findCondition } from '../../../../api/builtin/common.ts'
import { NODES } from '../../../../api/builtin/node.ts'
import { NODE_API, POWER_VERBS, type Power } from '../../../../api/node-api.ts'
import { currentBootId } from '../../../../core/maintain/turns/node-changes.ts'
import type { KubeClient } from '../../../../kube/client/client.ts'
import { systemClock } from '../../../../kube/clock.ts'
import { getIfPresent } from '../../../../kube/get-if-present.ts'
import type { CommandContext, CommandInput } from '../../../define-command.ts'
import { durationOption } from '../../../define-command.ts'
import { EXIT, UserError, usageError } from '../../../user-error.ts'
import { refusedAs, withOwnCluster } from './own-cluster.ts'

const POLL_MS = 200

export function switchPower(context: CommandContext, input: CommandInput): Promise<undefined> {
  const [word, name = ''] = input.args
  const verb = POWER_VERBS.find((known) => known === word)
  if (verb === undefined)
    throw usageError(`${word} is not a power action`, `use one of ${POWER_VERBS.join(', ')}, and then the node`)
  const timeoutMs = durationOption(input, 'timeout') ?? 0
  return withOwnCluster(context, input, async ({ client }) => {
    const { bootId } = (await client
      .raw('POST', `${NODE_API.machines}/${encodeURIComponent(name)}/${verb}`, {}, { signal: context.signal })
      .catch(refusedAs(`cannot ${verb} ${name}`, 'name a worker; a cluster gets workers from --nodes'))) as Power
    if (bootId !== undefined) await untilBooted(context, client, { name, bootId, timeoutMs })
    return await context.output.result({ node: name, power: bootId ? 'on' : 'off', bootId }, () =>
      context.output.line(
        bootId
          ? `${name} is Ready, with the boot ID ${bootId}`
          : `${name} is off; Kubernetes notices that within a minute`,
      ),
    )
  })
}

async function untilBooted(
  { signal }: CommandContext,
  client: KubeClient,
  { name, bootId, timeoutMs }: { name: string; bootId: string; timeoutMs: number },
): Promise<void> {
  const deadline = systemClock.monotonic() + timeoutMs
  for (;;) {
    const node = await getIfPresent(client, NODES, { name })
    // The Ready condition counts only once the Node shows the new boot ID, because the conditions of the previous boot
    // remain until the kubelet reports again.
    const ready = node && currentBootId(node) === bootId ? findCondition(node.status?.conditions, 'Ready') : undefined
    if (ready?.status === 'True') return
    if (systemClock.monotonic() > deadline)
      throw new UserError(`${name} was switched on, but is not Ready`, {
        why: ready?.message ?? 'its kubelet has not reported',
        fix: `see \`kubectl events --for node/${name}\``,
        exitCode: EXIT.timeout,
      })
    await systemClock.after(POLL_MS, signal)
    signal.throwIfAborted()
  }
}
