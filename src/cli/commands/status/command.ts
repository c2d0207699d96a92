import { plural } from '../../../base/plural.ts'
import type { Answer, KobeApi, LeaseSummary, PoolView } from '../../../client/api.ts'
import { KobeError } from '../../../client/errors.ts'
import { KOBE_VERSION } from '../../../version.ts'
import { type CommandContext, defineCommand } from '../../define-command.ts'
import { errorLines } from '../../handle-error.ts'
import { isActive } from '../../leases/find-lease.ts'
import { orphansAmong, recordedFiles } from '../../leases/lease-files.ts'
import { printLeases } from '../../leases/lease-table.ts'
import { printFields } from '../../leases/show-lease.ts'
import { printOperations } from '../../nodes/operation-table.ts'
import { printPools } from '../../pools/pool-table.ts'
import { printAttention } from '../../terminal/attention-list.ts'
import { EXIT, userErrorOf } from '../../user-error.ts'

export const statusCommand = defineCommand({
  details: [
    'Problems that need you come first, and do not change the exit code. Without a valid token, kobe shows only the endpoint',
    'and exits with 3.',
  ].join('\n'),
  examples: [
    ['kobe status', 'endpoint, pools and your leases'],
    ['kobe status -a', 'include ended leases'],
  ],
  options: [{ flags: '-a, --all', description: 'include ended leases that are not cleaned up yet' }],
  async run(context, input) {
    const api = await context.api()
    const report = await loadStatus(context, api, input.options.all === true)
    const { output } = context
    await output.result(asData(api, report), () => print(context, api, report))
    if (report.refused === undefined) return EXIT.ok
    const error = userErrorOf(report.refused)
    output.note(errorLines(error))
    return error.exitCode
  },
})

interface StatusReport {
  readonly status: Answer<'getStatus'>
  readonly pools: readonly PoolView[]
  readonly leases: readonly LeaseSummary[]
  /** The node operations that have not ended. */
  readonly operations?: Answer<'listOperations'>['operations']
  /** The error with which the server refused to list the pools or leases. */
  readonly refused?: KobeError
  /** The paths of local kubeconfigs whose leases have ended. */
  readonly orphans: readonly string[]
}

async function loadStatus(context: CommandContext, api: KobeApi, all: boolean): Promise<StatusReport> {
  const { call } = context
  const files = recordedFiles(context, api)
  const reads = Promise.all([call('listPools', {}), call('listLeases', {})])
  // A refused `listOperations` is not an error, because the caller may have no access to managed clusters, or the
  // server may not support them.
  const [status, lists, work] = await Promise.all([
    call('getStatus', {}),
    reads.catch(refusedOnly),
    call('listOperations', {}).catch(refusedOnly),
  ])
  if (lists instanceof KobeError) return { status, pools: [], leases: [], refused: lists, orphans: [] }
  const [pools, leases] = lists
  return {
    status,
    pools,
    operations: work instanceof KobeError ? [] : work.operations.filter(({ ended }) => !ended),
    leases: all ? leases : leases.filter(isActive),
    orphans: [...new Set((await orphansAmong(api, files, leases)).map(({ path }) => path))],
  }
}

function refusedOnly(error: unknown): KobeError {
  if (error instanceof KobeError && error.code === 'refused') return error
  throw error
}

function asData({ target }: KobeApi, { status, pools, leases, refused, orphans }: StatusReport) {
  return {
    cliVersion: KOBE_VERSION,
    ...(target.name === undefined ? {} : { target: target.name }),
    endpoint: target.endpoint,
    endpointVersion: status.version,
    auth: status.auth,
    attention: status.attention ?? [],
    leases,
    pools,
    ...(refused === undefined ? {} : { poolsError: refused.message }),
    orphanKubeconfigs: orphans,
  }
}

function print(
  context: CommandContext,
  { target }: KobeApi,
  { status, pools, leases, operations = [], refused, orphans }: StatusReport,
): void {
  const { output, format } = context
  printAttention(output, status.attention)
  printFields(context, [
    ['Target', target.name],
    ['Endpoint', `${target.endpoint} (from ${target.source})`],
    ['Version', status.version],
    ['You', status.auth.sessions[0]?.identity ?? 'anonymous'],
  ])
  for (const { reason, message } of status.notes ?? []) output.note(`${reason}: ${message}`)
  if (refused !== undefined) return
  output.line()
  if (pools.length === 0) output.line('No pools.')
  else printPools(output, format, pools, status.attention)
  output.line()
  if (leases.length === 0) output.line('You have no leases.')
  else printLeases(output, format, leases)
  if (operations.length > 0) {
    output.line()
    printOperations(context, operations)
  }
  hintAtOrphans(context, orphans)
}

function hintAtOrphans({ output }: CommandContext, orphans: readonly string[]): void {
  if (orphans.length === 0) return
  output.hint([
    '',
    `${plural(orphans.length, 'kubeconfig belongs to an ended lease', 'kubeconfigs belong to ended leases')}; \`kobe purge --orphans-only\` removes ${orphans.length === 1 ? 'it' : 'them'}`,
  ])
}
