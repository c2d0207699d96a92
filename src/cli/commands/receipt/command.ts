import { type CleanupResult, waitForReceipt } from '../../../client/wait-for-receipt.ts'
import { type CommandContext, defineCommand, durationOption } from '../../define-command.ts'
import { findLease, findLeaseToWaitFor } from '../../leases/find-lease.ts'
import { EXIT } from '../../user-error.ts'

export const receiptCommand = defineCommand({
  details: [
    'A lease made with --verified gets a receipt after it ends, and is kept until that is acknowledged.',
    'Exits with 0 only if the cluster is proven to be gone, and with 12 if it is not, or not yet.',
  ].join('\n'),
  examples: [
    ['kobe receipt dev --wait', 'wait for the result of the cleanup'],
    ['kobe receipt dev --ack -o json', 'print the receipt, then let the lease go'],
  ],
  args: [
    {
      name: 'lease',
      description: 'lease id, alias or pool (default: your only ended lease)',
      required: false,
      complete: 'any-lease',
    },
  ],
  options: [
    { flags: '--wait', description: 'wait until there is a receipt' },
    { flags: '--timeout <duration>', description: 'wait at most this long; implies --wait' },
    { flags: '--ack', description: 'acknowledge the receipt after printing it; the lease is then deleted' },
  ],
  async run(context, input) {
    const { output, signal } = context
    const timeoutMs = durationOption(input, 'timeout')
    const api = await context.api()
    const waits = input.options.wait === true || timeoutMs !== undefined
    const { id, leftMs } = waits
      ? await findLeaseToWaitFor(context, input.args[0], 'ended first', timeoutMs)
      : { id: await findLease(context, input.args[0], 'ended first'), leftMs: undefined }
    const onWaiting = ({ message }: CleanupResult) => output.progress(`${id}: ${message}`)
    const result = waits
      ? await waitForReceipt(api, id, { signal, timeoutMs: leftMs, onWaiting }).finally(output.progressDone)
      : await context.call('getReceipt', { params: { id } })
    await output.result(result, () => printReceipt(context, result))
    if (input.options.ack === true) {
      await context.call('acknowledgeReceipt', { params: { id } })
      output.hint(`receipt of ${id} acknowledged`)
    } else if (!result.acknowledged) output.hint(nextStep(result))
    return result.state === 'verified' ? EXIT.ok : EXIT.unproven
  },
})

function printReceipt({ output, format }: CommandContext, { id, message, receipt }: CleanupResult): void {
  output.line(`${id}: ${message}`)
  if (receipt === undefined) return
  if (receipt.abandoned?.by) output.line(`released by ${receipt.abandoned.by} at ${receipt.abandoned.at}`)
  const columns = (row: string[]) => (format === 'wide' ? row : row.slice(0, 4))
  const rows = receipt.checks.map(({ subject, name = '-', result, reason, how = '-', uid = '-', at = '-' }) => [
    subject,
    name,
    reason ?? result,
    how,
    uid,
    at,
  ])
  output.table(columns(['SUBJECT', 'NAME', 'RESULT', 'EVIDENCE', 'UID', 'CHECKED']), rows.map(columns))
}

function nextStep({ id, state }: CleanupResult): string {
  if (state === 'active') return `\`kobe release ${id}\` starts the cleanup`
  if (state === 'destroying') return `\`kobe receipt ${id} --wait\` waits for the result`
  if (state === 'quarantined')
    return 'the cleanup is still retried; an administrator can step in with `kobe quarantine`'
  return `the lease is kept until you run \`kobe receipt ${id} --ack\``
}
