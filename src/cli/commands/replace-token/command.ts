import { existsSync } from 'node:fs'
import { defineCommand, stringOption } from '../../define-command.ts'
import { findLease, LEASE_ARGUMENT } from '../../leases/find-lease.ts'
import { checkLeaseFile, filesOf, writeLeaseFile } from '../../leases/lease-files.ts'

export const replaceTokenCommand = defineCommand({
  details: [
    'Kobe refuses the old token from then on, and closes the connections that use it. The cluster stays, and so do the tokens',
    'of its ServiceAccounts. kobe updates the kubeconfigs that it has written for the lease on this machine.',
    '',
    "With the verb `release` under `leases` in your AccessPolicy, the ID may be that of someone else's lease. Its holder then",
    'gets the new token with `kobe wait lease <lease> --kubeconfig <path>`.',
  ].join('\n'),
  examples: [
    ['kobe replace-token dev', 'after the kubeconfig of the lease named dev has leaked'],
    ['kobe replace-token lease-0123456789ab', "someone else's lease"],
  ],
  args: [LEASE_ARGUMENT],
  options: [
    { flags: '--kubeconfig <path>', description: 'also write the new token to this kubeconfig', complete: 'file' },
  ],
  async run(context, input) {
    const { output } = context
    const given = stringOption(input, 'kubeconfig')
    if (given !== undefined) await checkLeaseFile(context, given)
    const id = await findLease(context, input.args[0])
    const known = filesOf(context, await context.api(), [id])
      .map(({ path }) => path)
      .filter((path) => existsSync(path))
    const { kubeconfig, ...lease } = await context.call('replaceLeaseToken', { params: { id } })
    const written = new Set<string>()
    if (kubeconfig !== undefined)
      for (const path of [...known, given ?? []].flat())
        written.add(await writeLeaseFile(context, { ...lease, kubeconfig }, path))
    await output.result({ leaseId: id, updatedKubeconfigs: [...written] }, () => {
      output.line(`${id} has a new token`)
      for (const path of written) output.line(`${path} updated`)
    })
    if (written.size === 0)
      output.note(`its holder gets the new token with \`kobe wait lease ${id} --kubeconfig <path>\``)
  },
})
