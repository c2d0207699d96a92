import { defineCommand, durationText } from '../../define-command.ts'
import { findLease, LEASE_ARGUMENT } from '../../leases/find-lease.ts'

export const extendCommand = defineCommand({
  details: [
    'Your AccessPolicy limits the number of extensions (maxExtensions, default 2) and the total duration (maxTtl).',
    '',
    "With the verb `extend` under `leases` in your AccessPolicy, the ID may be that of someone else's lease.",
  ].join('\n'),
  examples: [
    ['kobe extend', 'extend your only lease by 30 minutes'],
    ['kobe extend dev --ttl 1h', 'the lease named dev'],
  ],
  args: [LEASE_ARGUMENT],
  options: [{ flags: '--ttl <duration>', description: 'time to add, such as 30m', default: '30m' }],
  async run(context, input) {
    const body = { extend_ttl: durationText(input, 'ttl') ?? '30m', idempotencyKey: crypto.randomUUID() }
    const id = await findLease(context, input.args[0])
    const { expires_at: expiresAt, warning } = await context.call('extendLease', { params: { id }, body })
    if (warning !== undefined) context.output.note(`kobe: warning: ${warning}`)
    await context.output.result({ leaseId: id, expiresAt }, () => context.output.line(`${id} expires ${expiresAt}`))
  },
})
