import { defineCommand, durationOption, stringOption } from '../define-command.ts'
import { findLease } from '../find-lease.ts'

export const extendCommand = defineCommand({
  details:
    'Your AccessPolicy limits the number of extensions (maxExtensions, default 2) and the total duration (maxTtl).',
  examples: [
    ['kobe extend', 'extend your only lease by 30 minutes'],
    ['kobe extend dev --ttl 1h', 'the lease named dev'],
  ],
  args: [
    {
      name: 'lease',
      description: 'lease id, alias or pool (default: your only active lease)',
      required: false,
      complete: 'lease',
    },
  ],
  options: [{ flags: '--ttl <duration>', description: 'time to add, such as 30m', default: '30m' }],
  async run(context, input) {
    durationOption(input, 'ttl')
    const id = await findLease(context, input.args[0])
    const body = { extend_ttl: stringOption(input, 'ttl') ?? '30m' }
    const { expires_at: expiresAt } = await context.call('extendLease', { params: { id }, body })
    await context.output.result({ leaseId: id, expiresAt }, () => context.output.line(`${id} expires ${expiresAt}`))
  },
})
