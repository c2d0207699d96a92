import { waitForLease, waitUntilBound } from '../../../client/wait-for-lease.ts'
import type { OptionDefinition } from '../../define-command.ts'
import {
  type CommandContext,
  type CommandInput,
  defineCommand,
  durationOption,
  listOption,
  stringOption,
} from '../../define-command.ts'
import { findLeaseToWaitFor } from '../../leases/find-lease.ts'
import { writeLeaseFile } from '../../leases/lease-files.ts'
import { reportWaiting, showLease, warnIfOutdated } from '../../leases/show-lease.ts'
import { printPools } from '../../pools/pool-table.ts'
import { parsePoolGoal, waitForPool } from '../../pools/wait-for-pool.ts'
import { EXIT, usageError } from '../../user-error.ts'

export const POOL_WAIT_DETAILS = [
  'Pool states: healthy (default), ready (at least one free member), ready=<n>, empty (no members).',
  'A pool is healthy if it is filled or scaled to zero, and the addons of its template have started.',
  'With several --for options, any one of them ends the wait.',
  '',
  'kobe prints the cause and exits with 5 after --timeout, or with 8 if the pool is stalled or its members keep failing.',
  'Such a pool can still satisfy `ready` or `empty`.',
].join('\n')

export const WAIT_OPTIONS: readonly OptionDefinition[] = [
  { flags: '--for <state>', description: 'what to wait for; may be repeated', repeatable: true },
  { flags: '--timeout <duration>', description: 'give up waiting after this long (default: never)' },
]

export const waitCommand = defineCommand({
  details: `Lease states: bound (default), ended. kobe exits with 4 if it finds no such lease, even with --for ended.\n${POOL_WAIT_DETAILS}`,
  examples: [
    ['kobe wait lease dev --kubeconfig ./kubeconfig', 'for a lease requested with --no-wait'],
    ['kobe wait pool ci-small --for ready=2 --timeout 5m', 'for two free clusters'],
    ['kobe wait lease dev --for ended', 'until it is released or expires'],
  ],
  args: [
    { name: 'kind', description: 'resource type', required: true, choices: ['lease', 'pool'] },
    {
      name: 'name',
      description: 'id, alias or pool of the lease; name of the pool',
      required: true,
      complete: 'lease',
    },
  ],
  options: [
    ...WAIT_OPTIONS,
    { flags: '--kubeconfig <path>', description: 'kubeconfig to create or add the lease to', complete: 'file' },
  ],
  async run(context, input) {
    const timeoutMs = durationOption(input, 'timeout')
    const [kind, name = ''] = input.args
    try {
      if (kind === 'pool') return await waitPool(context, { name, states: listOption(input, 'for'), timeoutMs })
      return await waitLease(context, input, { name, timeoutMs })
    } finally {
      context.output.progressDone()
    }
  },
})

async function waitPool(
  context: CommandContext,
  options: { readonly name: string; readonly states: readonly string[]; readonly timeoutMs: number | undefined },
): Promise<number> {
  const { output, format } = context
  const goals = (options.states.length === 0 ? ['healthy'] : options.states).map(parsePoolGoal)
  const pool = await waitForPool(context, await context.api(), { ...options, goals })
  if (pool === undefined)
    await output.result({ name: options.name, deleted: true }, () => output.line(`pool ${options.name} is deleted`))
  else await output.result(pool, () => printPools(output, format, [pool]))
  return EXIT.ok
}

const LEASE_STATES = ['bound', 'ended']

async function waitLease(
  context: CommandContext,
  input: CommandInput,
  wait: { readonly name: string; readonly timeoutMs: number | undefined },
): Promise<number> {
  const states = listOption(input, 'for')
  const unknown = states.find((state) => !LEASE_STATES.includes(state))
  if (unknown !== undefined) throw usageError(`unknown lease state: ${unknown}`, `use ${LEASE_STATES.join(' or ')}`)
  const api = await context.api()
  const { id, leftMs: timeoutMs } = await findLeaseToWaitFor(context, wait.name, 'active first', wait.timeoutMs)
  if (states.includes('ended')) {
    const { waitForEnd } = await import('./wait-for-end.ts')
    await showLease(context, await waitForEnd(context, api, { id, timeoutMs, orBound: states.includes('bound') }))
    return EXIT.ok
  }
  const options = { signal: context.signal, timeoutMs, onWaiting: reportWaiting(context, timeoutMs) }
  const path = stringOption(input, 'kubeconfig')
  const usable = path === undefined ? undefined : await waitForLease(api, id, options)
  const lease = usable ?? (await waitUntilBound(api, id, options))
  context.output.progressDone()
  warnIfOutdated(context, lease)
  await showLease(context, lease, usable && (await writeLeaseFile(context, usable, path)))
  return EXIT.ok
}
