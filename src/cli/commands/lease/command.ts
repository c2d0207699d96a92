import type { KobeApi, LeaseDetail, LeaseSummary } from '../../../client/api.ts'
import { awaitRequest, leaveInQueue } from '../../../client/await-request.ts'
import { releaseLease } from '../../../client/end-lease.ts'
import { KobeError } from '../../../client/errors.ts'
import { DEFAULT_IDLE_TIMEOUT } from '../../../client/keep-alive.ts'
import { requestLease } from '../../../client/request-lease.ts'
import { countDown } from '../../../client/retry.ts'
import { adviceAfterTimeout, type UsableLease } from '../../../client/wait-for-lease.ts'
import {
  type CommandContext,
  type CommandInput,
  defineCommand,
  durationOption,
  durationText,
  type OptionName,
  stringOption,
} from '../../define-command.ts'
import { DOTENV_FORMATS, leaseVariables, writeDotenv } from '../../leases/dotenv.ts'
import { findLease } from '../../leases/find-lease.ts'
import { checkLeaseFile, cleanUp, filesOf, writeLeaseFile } from '../../leases/lease-files.ts'
import {
  fileOption,
  type LeaseRequestOptions,
  type OpenFile,
  REQUEST_OPTIONS,
  reportQuotaWait,
  requestOptions,
  takeCluster,
} from '../../leases/lease-options.ts'
import { reportWaiting, type ShownLease, showLease } from '../../leases/show-lease.ts'
import { choosePool } from '../../pools/choose-pool.ts'
import { EXIT, usageError } from '../../user-error.ts'
import { extendIfAsked, findByAlias } from './ensure-lease.ts'

export const leaseCommand = defineCommand({
  details: [
    'Waits until a cluster is bound, writes a kubeconfig (mode 0600) and prints its path. While it waits, it reports the queue',
    'position, the reason, an estimate and the deadline on stderr.',
    '',
    'If the kubeconfig exists, the lease is added to it as the current context. `kobe release` later removes only what was',
    'added.',
    '',
    'Ctrl-C cancels the request. If the pool is stalled or its members keep failing, kobe cancels it and exits with 8. After',
    '--wait-timeout the request stays queued, except with --from-file. If kobe is killed while it waits, the request leaves the',
    'queue after a minute.',
    '',
    'For --idle-timeout, every request through the kubeconfig counts as use, as does an open watch, exec, logs -f or port-forward.',
  ].join('\n'),
  examples: [
    ['kobe lease ci-small', "lease a cluster with the pool's default TTL"],
    ['kobe lease ci-small --ttl 30m --kubeconfig ./kubeconfig', 'set the TTL and the kubeconfig path'],
    ['kobe lease ci-small --name dev --ensure --ttl 1h', 'create the lease named dev, or extend it if it exists'],
    ['kobe lease ci-small --dotenv .env -o json', 'for a script: JSON, and variables for later steps'],
    ['kobe lease --from dev', 'get a copy of the cluster of your lease named dev'],
    ['kobe lease ci-small --keepalive', 'until Ctrl-C'],
    ['kobe lease ci-small --idle-timeout 30m', 'release it after 30 idle minutes'],
  ],
  args: [
    {
      name: 'pool',
      description: 'pool to lease from (default: the only pool, else a prompt)',
      required: false,
      complete: 'pool',
    },
  ],
  options: [
    ...REQUEST_OPTIONS,
    {
      flags: '--ensure',
      description: 'reuse the active lease with this --name if there is one, extending it by --ttl',
    },
    { flags: '--keepalive', description: 'keep running to hold the lease, and release it on Ctrl-C' },
    {
      flags: '--idle-timeout <duration>',
      description: 'release the lease after this much idle time (default: 2m with --keepalive, else that of the pool)',
    },
    {
      flags: '--kubeconfig <path>',
      description: 'kubeconfig to create or add the lease to (default: ~/.kube/kobe-<pool>-<id>.yaml)',
      complete: 'file',
    },
    {
      flags: '--dotenv <path>',
      description: 'add or update KUBECONFIG and KOBE_* variables in this file',
      complete: 'file',
    },
    {
      flags: '--dotenv-format <format>',
      description:
        '`shell` quotes the values that need it, and `plain` quotes none (default: plain for $GITHUB_ENV, else shell)',
      choices: DOTENV_FORMATS,
    },
    { flags: '--print', description: 'print the kubeconfig instead of writing a file' },
    { flags: '--no-wait', description: 'return immediately; use `kobe wait lease` later' },
    {
      flags: '--wait-timeout <duration>',
      description:
        'give up waiting after this long; the lease stays queued, and ends unless its cluster is fetched within 10m',
    },
  ],
  async run(context, input) {
    const flags = parseFlags(input)
    const openFile = await fileOption(context, input)
    const api = await context.api()
    await checkLeaseFile(context, flags.kubeconfig)
    const leftMs = countDown(flags.waitTimeoutMs, api.clock)
    const ask = () => findOrRequestLease(context, api, { ...flags, pool: input.args[0] }, leftMs)
    const held = await ask()
    if (!flags.wait) {
      await showLease(context, held.lease)
      return EXIT.ok
    }
    const usable = await waitOrCancel(context, api, { held, timeoutMs: leftMs(), ask }, openFile)
    if (flags.print) context.output.file(usable.kubeconfig)
    else await writeLeaseFiles(context, api, { held, usable, flags })
    if (!flags.keepalive) return EXIT.ok
    const { holdLease } = await import('./hold-lease.ts')
    return await holdLease(context, api, usable, flags.idleTimeout)
  },
})

interface LeaseFlags {
  readonly request: LeaseRequestOptions
  readonly ensure: boolean
  readonly keepalive: boolean
  readonly print: boolean
  readonly wait: boolean
  readonly idleTimeout: string | undefined
  readonly waitTimeoutMs: number | undefined
  readonly kubeconfig: string | undefined
  readonly dotenv: string | undefined
  readonly dotenvFormat: string | undefined
}

function parseFlags(input: CommandInput): LeaseFlags {
  const on = (name: OptionName) => input.options[name] === true
  const flags: LeaseFlags = {
    request: requestOptions(input),
    ensure: on('ensure'),
    keepalive: on('keepalive'),
    print: on('print'),
    wait: input.options.wait !== false,
    idleTimeout: durationText(input, 'idleTimeout') ?? (on('keepalive') ? DEFAULT_IDLE_TIMEOUT : undefined),
    waitTimeoutMs: durationOption(input, 'waitTimeout'),
    kubeconfig: stringOption(input, 'kubeconfig'),
    dotenv: stringOption(input, 'dotenv'),
    dotenvFormat: stringOption(input, 'dotenvFormat'),
  }
  for (const [holds, message, fix] of flagConflicts(flags)) {
    if (holds) throw usageError(message, fix)
  }
  return flags
}

function flagConflicts(flags: LeaseFlags): ReadonlyArray<readonly [boolean, string, string]> {
  const { wait, ensure, keepalive, print, request, dotenv, kubeconfig, waitTimeoutMs } = flags
  return [
    [ensure && request.name === undefined, '--ensure needs --name', 'add --name <alias>'],
    [flags.dotenvFormat !== undefined && dotenv === undefined, '--dotenv-format needs --dotenv', 'add --dotenv <path>'],
    [!wait && keepalive, '--keepalive cannot be combined with --no-wait', 'remove one of them'],
    [!wait && waitTimeoutMs !== undefined, '--wait-timeout cannot be combined with --no-wait', 'remove one of them'],
    [
      !wait && (print || dotenv !== undefined || kubeconfig !== undefined),
      '--no-wait returns before there is a kubeconfig',
      'remove --no-wait, or run `kobe wait lease <name> --kubeconfig <path>` later',
    ],
    [print && (dotenv !== undefined || kubeconfig !== undefined), '--print writes no file', 'remove --print'],
  ]
}

/** The lease that the command works with. It is replaced if the command has to ask again. */
interface HeldLease {
  lease: ShownLease
  /** True if this command created the lease. Only then may the command cancel it after a failure. */
  isNew: boolean
}

async function findOrRequestLease(
  context: CommandContext,
  api: KobeApi,
  flags: LeaseFlags & { readonly pool: string | undefined },
  leftMs: () => number | undefined,
): Promise<HeldLease> {
  const limits = { patienceMs: leftMs(), leftMs: leftMs() }
  const { from: source } = flags.request
  const from = source === undefined ? undefined : await findLease(context, source, 'active', limits)
  const existing: LeaseSummary | undefined = flags.ensure
    ? await findByAlias(context, flags.request.name ?? '', { ...flags.request, pool: flags.pool, from }, limits)
    : undefined
  if (existing !== undefined) return { lease: await extendIfAsked(context, existing, flags.request.ttl), isNew: false }
  const pool = flags.pool ?? (from === undefined ? await choosePool(context, limits) : undefined)
  const idleTimeout = flags.idleTimeout
  const waitTimeoutMs = leftMs()
  const { signal, output } = context
  const onTrouble = ({ message }: KobeError) => output.note(message)
  const lease = await requestLease(api, {
    ...flags.request,
    idleTimeout,
    waitTimeoutMs,
    pool,
    from,
    signal,
    awaited: flags.wait,
    onTrouble,
    onRetry: reportQuotaWait(context),
  })
  if ('effective_ttl' in lease && lease.effective_ttl !== undefined)
    context.output.note(`your policy or the pool limits the TTL to ${lease.effective_ttl}`)
  return { lease, isNew: true }
}

interface Wait {
  readonly held: HeldLease
  readonly timeoutMs: number | undefined
  ask(): Promise<HeldLease>
}

async function waitOrCancel(
  context: CommandContext,
  api: KobeApi,
  { held, timeoutMs, ask }: Wait,
  openFile: OpenFile | undefined,
): Promise<UsableLease> {
  const { signal } = context
  try {
    const usable = await awaitRequest(api, held.lease.id, {
      signal,
      timeoutMs,
      onWaiting: reportWaiting(context, timeoutMs),
      async askAgain({ message }) {
        context.output.note(message)
        return Object.assign(held, await ask()).lease.id
      },
    })
    await takeCluster(context, api, usable, openFile)
    return usable
  } catch (error) {
    const stalled = error instanceof KobeError && error.code === 'stalled'
    if ((signal.aborted || stalled || openFile) && held.isNew) await cancelLease(context, api, held.lease.id)
    throw await afterWait(api, held, error, openFile !== undefined)
  } finally {
    context.output.progressDone()
  }
}

/**
 * Returns the error of a wait that has failed. After a timeout, the request is left in the queue. `--from-file` cancels
 * it instead, because waiting on, as the usual advice says, would yield a cluster without the file's content.
 */
async function afterWait(api: KobeApi, held: HeldLease, error: unknown, isCancelled: boolean): Promise<unknown> {
  if (!(error instanceof KobeError) || error.code !== 'timeout') return error
  if (isCancelled) return new KobeError('timeout', error.message, { why: error.why, fix: adviceAfterTimeout(error) })
  return await leaveInQueue(api, held.lease.id, error)
}

async function cancelLease({ output }: CommandContext, api: KobeApi, id: string): Promise<void> {
  const gone = await releaseLease(api, id).then(
    () => true,
    () => false,
  )
  output.note(gone ? `${id} cancelled` : `${id} could not be cancelled; run \`kobe release ${id}\` later`)
}

interface BoundLease {
  readonly held: HeldLease
  readonly usable: UsableLease
  readonly flags: LeaseFlags
}

/**
 * Writes the kubeconfig and the `--dotenv` file, and prints the lease. If the files cannot be written, a new lease is
 * released so that its cluster does not leak.
 */
async function writeLeaseFiles(
  context: CommandContext,
  api: KobeApi,
  { held, usable, flags }: BoundLease,
): Promise<void> {
  let path: string | undefined
  try {
    path = await writeLeaseFile(context, usable, flags.kubeconfig)
    const { dotenv: file, dotenvFormat: format } = flags
    if (file !== undefined) writeDotenv(context, { file, format }, leaseVariables(usable, path))
  } catch (error) {
    if (held.isNew) await cancelLease(context, api, usable.id)
    if (held.isNew && path !== undefined) await cleanUp(context, filesOf(context, api, [usable.id]))
    throw error
  }
  await showLease(context, usable satisfies LeaseDetail, path)
}
