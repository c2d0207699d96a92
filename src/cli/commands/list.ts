import { defineCommand } from '../define-command.ts'
import { isActive } from '../find-lease.ts'
import { printLeases } from '../lease-table.ts'

export const listCommand = defineCommand({
  examples: [
    ['kobe list', 'your bound and pending leases'],
    ['kobe list --all -o wide', 'include ended leases, reasons and times'],
  ],
  options: [{ flags: '-a, --all', description: 'include ended leases that are not cleaned up yet' }],
  async run(context, input) {
    const { output, format, signal } = context
    const all = await (await context.api()).call('listLeases', {}, { signal })
    const leases = input.options['all'] === true ? all : all.filter(isActive)
    if (format === 'json' || format === 'yaml') await output.data(leases, format)
    else if (leases.length > 0) printLeases(output, format, leases)
    else output.hint('You have no leases. Create one with `kobe lease <pool>`.')
    const receipts = all.filter((lease) => !isActive(lease) && lease.cleanup_mode && lease.cluster_name).length
    if (receipts > 0) output.hint(`${receipts} ended lease(s) with a verified cleanup: see \`kobe receipt\`.`)
    return 0
  },
})
