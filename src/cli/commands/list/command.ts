import { plural } from '../../../base/plural.ts'
import type { LeaseSummary } from '../../../client/api.ts'
import { defineCommand } from '../../define-command.ts'
import { isActive } from '../../leases/find-lease.ts'
import { HOLDER_OPTIONS, holderFilter, noteTeamLimit } from '../../leases/holder-options.ts'
import { printLeases, wasTakenAway } from '../../leases/lease-table.ts'
import type { Output } from '../../terminal/output.ts'

export const listCommand = defineCommand({
  examples: [
    ['kobe list', 'your bound and pending leases'],
    ['kobe list --all -o wide', 'include ended leases, reasons and times'],
    ['kobe list --all-users', "everybody's leases, for an administrator"],
    ['kobe list --team payments', 'those of one team'],
  ],
  options: [
    { flags: '-a, --all', description: 'include ended leases that are not cleaned up yet' },
    {
      flags: '-A, --all-users',
      description: "include other users' leases; needs the verb `view` under `leases` or `teamLeases`",
    },
    ...HOLDER_OPTIONS,
  ],
  async run({ output, format, call }, input) {
    const isSelected = holderFilter(input)
    const allUsers = input.options.allUsers === true || isSelected !== undefined
    const withEnded = input.options.all === true
    const listed = await call('listLeases', allUsers ? { query: { all: 'true' } } : {})
    const all = listed.filter(isSelected ?? (() => true))
    if (allUsers) noteTeamLimit({ output }, input, await call('getStatus', {}), all)
    await output.result(withEnded ? all : all.filter(isActive), (leases) => {
      if (leases.length > 0) printLeases(output, format, leases, allUsers)
      else output.hint(allUsers ? 'There are no leases.' : 'You have no leases. Create one with `kobe lease <pool>`.')
    })
    if (!allUsers) hintAtEnded(output, all, withEnded)
  },
})

function hintAtEnded(output: Output, all: readonly LeaseSummary[], areListed: boolean): void {
  const ended = all.filter((lease) => !isActive(lease))
  for (const { id, message } of areListed ? [] : ended.filter(wasTakenAway)) output.hint(`${id} has ended: ${message}`)
  const receipts = ended.filter((lease) => lease.cleanup_mode && lease.cluster_name).length
  if (receipts > 0) output.hint(`${plural(receipts, 'ended lease')} with a verified cleanup: see \`kobe receipt\`.`)
}
