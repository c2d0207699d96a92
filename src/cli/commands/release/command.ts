import { releaseLease } from '../../../client/end-lease.ts'
import { ignoreError } from '../../../client/errors.ts'
import { type CommandContext, defineCommand, stringOption } from '../../define-command.ts'
import { findLeaseIfAny, LEASE_ARGUMENT, noLeaseText } from '../../leases/find-lease.ts'
import { cleanUp, filesOf, filesOfEnded, warnOfStaleKubeconfig } from '../../leases/lease-files.ts'

export const releaseCommand = defineCommand({
  details: [
    "kobe also removes the lease's context and credentials from the kubeconfig file to which it wrote them. If Kobe created that file and it is now empty, it is deleted.",
    'A lease that has ended or never existed is not an error, so a cleanup step can always run this command. An ended lease is removed from its kubeconfig too, whichever way you name it.',
    '',
    "With the verb `release` under `leases` in your AccessPolicy, the ID may be that of someone else's lease.",
  ].join('\n'),
  examples: [
    ['kobe release', 'your only lease'],
    ['kobe release dev', 'the lease named dev'],
    ['kobe release lease-0123456789ab --reason "left the team"', "someone else's lease"],
  ],
  args: [LEASE_ARGUMENT],
  options: [{ flags: '--reason <text>', description: "what the holder is told, if the lease is someone else's" }],
  async run(context, input) {
    const { output, signal } = context
    const api = await context.api()
    const [target] = input.args
    const { id, shownPhase, isUnlisted } = (await findLeaseIfAny(context, target, 'active')) ?? {}
    const release = { reason: stringOption(input, 'reason'), isQueued: shownPhase === 'Pending' }
    const forks = isUnlisted ? await pendingForks(context, id) : []
    const isReleased = id !== undefined && (await releaseLease(api, id, signal, release))
    const files = isReleased ? filesOf(context, api, [id]) : await filesOfEnded(context, api, id ?? target)
    const { removed, updated } = await cleanUp(context, files)
    const status = isReleased ? 'released' : 'not_found'
    await output.result({ leaseId: id, status, removedKubeconfig: removed[0], updatedKubeconfig: updated[0] }, () => {
      if (id === undefined) output.line(`nothing was released: ${noLeaseText(target, 'active')}`)
      else if (isReleased) output.line(`${id} released`)
      else output.line(`${id} was not released: it was not found, or it is someone else's`)
      for (const fork of isReleased ? forks : []) output.line(`${fork} ends too, because it still waited for its copy`)
      for (const path of removed) output.hint(`removed ${path}`)
      for (const path of updated) output.hint(`removed its context from ${path}`)
      warnOfStaleKubeconfig(context, removed)
    })
  },
})

/** Returns the forks that end with somebody else's lease. A caller who may not list them may not release that lease either. */
async function pendingForks({ call }: CommandContext, id: string | undefined): Promise<string[]> {
  const leases = await call('listLeases', { query: { all: 'true' } }, { maxRetries: 0 }).catch(ignoreError())
  return (leases ?? []).filter(({ from, phase }) => from === id && phase === 'Pending').map((fork) => fork.id)
}
