import { releaseLease } from '../../../client/end-lease.ts'
import { defineCommand, stringOption } from '../../define-command.ts'
import { findLeaseIfAny, noLeaseText } from '../../leases/find-lease.ts'
import { cleanUp, filesOf, orphansAmong, warnOfStaleKubeconfig } from '../../leases/lease-files.ts'

export const releaseCommand = defineCommand({
  details: [
    "kobe also removes the lease's context and credentials from the kubeconfig file to which it wrote them. If Kobe created that file and it is now empty, it is deleted.",
    'A lease that has ended or never existed is not an error, so a cleanup step can always run this command.',
    '',
    "With the verb `release` under `leases` in your AccessPolicy, the ID may be that of someone else's lease.",
  ].join('\n'),
  examples: [
    ['kobe release', 'your only lease'],
    ['kobe release dev', 'the lease named dev'],
    ['kobe release lease-0123456789ab --reason "left the team"', "someone else's lease"],
  ],
  args: [
    {
      name: 'lease',
      description: 'lease id, alias or pool (default: your only active lease)',
      required: false,
      complete: 'lease',
    },
  ],
  options: [{ flags: '--reason <text>', description: "what the holder is told, if the lease is someone else's" }],
  async run(context, input) {
    const { output, signal } = context
    const api = await context.api()
    const [target] = input.args
    const { id, shownPhase } = (await findLeaseIfAny(context, target, 'active')) ?? {}
    if (id === undefined) {
      const text = `nothing was released: ${noLeaseText(target, 'active')}`
      return await output.result({ status: 'not_found' }, () => output.line(text))
    }
    const release = { reason: stringOption(input, 'reason'), isQueued: shownPhase === 'Pending' }
    const status = (await releaseLease(api, id, signal, release)) ? 'released' : 'not_found'
    const files = filesOf(context, api, [id])
    // "Not found" can also mean that the lease is someone else's and still in use. In that case, a kubeconfig is
    // cleaned up only if its lease is confirmed to have ended.
    const { removed, updated } = await cleanUp(
      context,
      status === 'released' ? files : await orphansAmong(api, files, []),
    )
    await output.result({ leaseId: id, status, removedKubeconfig: removed[0], updatedKubeconfig: updated[0] }, () => {
      output.line(
        status === 'released' ? `${id} released` : `${id} was not released: it was not found, or it is someone else's`,
      )
      for (const path of removed) output.hint(`removed ${path}`)
      for (const path of updated) output.hint(`removed its context from ${path}`)
      warnOfStaleKubeconfig(context, removed)
    })
  },
})
