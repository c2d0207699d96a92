import { engineArchives } from '../../../backends/embedded/container-engine/save-image.ts'
import { findSuitableEngine } from '../../../backends/embedded/container-engine/suitable-engine.ts'
import { omitUndefined } from '../../../base/omit-undefined.ts'
import type { KobeApi } from '../../../client/api.ts'
import { DEFAULT_IDLE_TIMEOUT } from '../../../client/keep-alive.ts'
import { leaseWith } from '../../../client/lease-cluster.ts'
import type { LeasedCluster } from '../../../client/leased-cluster.ts'
import { countDown } from '../../../client/retry.ts'
import {
  type CommandContext,
  type CommandInput,
  defineCommand,
  durationOption,
  durationText,
  firstGiven,
  flagOf,
  listOption,
  type OptionName,
  stringOption,
} from '../../define-command.ts'
import { asUserError, errorLines } from '../../handle-error.ts'
import { requireServerRuntime } from '../../host/listener-options.ts'
import { interruptCode } from '../../interrupt.ts'
import { leaseVariables } from '../../leases/dotenv.ts'
import { findLease } from '../../leases/find-lease.ts'
import {
  fileOption,
  type OpenFile,
  REQUEST_OPTIONS,
  reportQuotaWait,
  requestOptions,
  takeCluster,
} from '../../leases/lease-options.ts'
import { reportWaiting } from '../../leases/show-lease.ts'
import { CHECK_OPTIONS, POOL_CHOICE_OPTIONS, poolChoice, refusePoolChoice } from '../../local-kobe/pool-choice.ts'
import type { PoolChoice } from '../../local-kobe/seed.ts'
import type { LocalChoice } from '../../local-kobe/up-options.ts'
import { choosePool } from '../../pools/choose-pool.ts'
import { DEFAULT_GRACE_PERIOD_MS, runChild } from '../../processes/run-child.ts'
import { EXIT, UserError, usageError } from '../../user-error.ts'
import { reportJob, watchJob } from './job-report.ts'
import { saveReceipt } from './save-receipt.ts'
import { WITH_LEASE_DETAILS } from './with-lease-help.ts'

export const withLeaseCommand = defineCommand({
  details: WITH_LEASE_DETAILS,
  examples: [
    ['kobe with-lease ci-small -- kubectl get ns', 'one command'],
    ['kobe with-lease --local -- kubectl get nodes', 'without a running Kobe'],
    ['kobe with-lease --local -- helm install shop ./shop --wait', 'test a chart'],
    ['kobe with-lease --local --kubernetes 1.36 --load shop:dev -- make e2e', 'run an image that you have built'],
    [
      "kobe with-lease ci-small --ttl 30m -- sh -c 'kubectl apply -f . && ./test.sh'",
      'several commands, with a 30 minute TTL',
    ],
    ['kobe with-lease ci-small --idle-timeout 30s -- ./test.sh', 'free the cluster within 30 s if this machine dies'],
  ],
  args: [
    { name: 'pool', description: 'pool to lease from (default: the only pool)', required: false, complete: 'pool' },
    { name: 'command', description: 'command to run, after `--`', required: true, rest: true },
  ],
  options: [
    { flags: '--local', description: 'start a temporary Kobe for this command, and leave nothing behind' },
    ...POOL_CHOICE_OPTIONS,
    ...CHECK_OPTIONS,
    {
      flags: '--fail-on-no-effect',
      description: 'fail if the command uses a feature without effect, such as an unenforced NetworkPolicy',
    },
    { flags: '--context-name <name>', description: "name of the kubeconfig's context (default: the lease's ID)" },
    {
      flags: '--load <image>',
      description: 'first load this image from Docker or Podman; may be repeated',
      repeatable: true,
    },
    ...REQUEST_OPTIONS,
    {
      flags: '--idle-timeout <duration>',
      description: 'end the lease after this long without heartbeats or use',
      default: DEFAULT_IDLE_TIMEOUT,
    },
    { flags: '--wait-timeout <duration>', description: 'cancel the request after waiting this long' },
    {
      flags: '--receipt <file>',
      description:
        'implies --verified: wait for the teardown receipt, save and acknowledge it; fail unless it proves that the cluster is gone',
      complete: 'file',
    },
    {
      flags: '--report-dir <folder>',
      description: "if the command fails or is stopped, write the cluster's objects, Events and logs there",
      complete: 'file',
    },
    { flags: '--keep-on-failure <duration>', description: 'if the command fails, keep the cluster this long' },
    { flags: '--grace-period <duration>', description: 'time the command gets to exit after a signal (default: 10s)' },
  ],
  async run(context, input) {
    const isLocal = input.options.local === true
    const choice = poolChoice(context, input)
    const flags = parseFlags(input, choice)
    if (isLocal) checkLocalFlags(input)
    else refusePoolChoice(choice)
    const images = listOption(input, 'load')
    if (isLocal && images.length > 0 && !choice.containers)
      throw usageError('--load needs --containers, because simulated pods run no image', 'add --containers')
    try {
      const openFile = await fileOption(context, input)
      const engine = choice.containers && (await findSuitableEngine())
      const archives = await engineArchives(images, context.signal, engine)
      return await (isLocal ? runLocally : runOnEndpoint)(
        context,
        { ...flags, openFile, archives },
        { ...choice, engine },
      )
    } catch (error) {
      const known = asUserError(error)
      if (known === undefined) throw error
      throw new UserError(known.message, { ...known, exitCode: EXIT.withLease, cause: error })
    }
  },
})

function parseFlags(input: CommandInput, choice: PoolChoice) {
  const request = requestOptions(input)
  const receiptFile = stringOption(input, 'receipt')
  const keep = durationText(input, 'keepOnFailure')
  if (keep !== undefined && receiptFile !== undefined)
    throw usageError(
      '--keep-on-failure and --receipt cannot be used together',
      'use --verified, and `kobe receipt` later',
    )
  return {
    ...request,
    onFailure: {
      keep,
      dir: stringOption(input, 'reportDir'),
      strict: choice.strict ?? (isDefaultLocalPool(input, choice) || undefined),
      failOnNoEffect: input.options.failOnNoEffect === true,
    },
    verified: request.verified || receiptFile !== undefined,
    receiptFile,
    // The pool argument is an empty string if `--` comes before it.
    pool: input.args[0] || undefined,
    command: input.rest,
    contextName: stringOption(input, 'contextName'),
    gracePeriodMs: durationOption(input, 'gracePeriod') ?? DEFAULT_GRACE_PERIOD_MS,
    idleTimeout: durationText(input, 'idleTimeout') ?? DEFAULT_IDLE_TIMEOUT,
    waitTimeoutMs: durationOption(input, 'waitTimeout'),
  }
}

const isDefaultLocalPool = ({ options }: CommandInput, { containers, poolFile }: PoolChoice): boolean =>
  options.local === true && !containers && poolFile === undefined

type Flags = ReturnType<typeof parseFlags> & {
  readonly openFile: OpenFile | undefined
  readonly archives: readonly AsyncIterable<Buffer>[]
}

function checkLocalFlags(input: CommandInput): void {
  const refuse = (names: readonly OptionName[], why: string) => {
    const name = firstGiven(input, names)
    if (name !== undefined) throw usageError(`--local and ${flagOf(name)} cannot be used together`, why)
  }
  refuse(['endpoint', 'target', 'tokenFile', 'ca', 'from'], 'leave out --local to use a Kobe that is already running')
  refuse(['diagnostics', 'keepOnFailure'], '--local ends with its command; use --report-dir instead')
  refuse(['verified', 'receipt'], '--local keeps no records; start Kobe with `kobe up --detach` instead')
}

async function runLocally(context: CommandContext, flags: Flags, choice: LocalChoice): Promise<number> {
  requireServerRuntime('with-lease --local')
  const { withLocalKobe } = await import('./local/local.ts')
  return await withLocalKobe(context, choice, async ({ endpoint, token, pool, api, onLeased }) => {
    if (flags.pool !== undefined && flags.pool !== pool) {
      throw usageError(
        `\`--\` must come before the command: ${flags.pool} was read as a pool, and --local has no such pool`,
        'run `kobe with-lease --local -- <command>`',
      )
    }
    // This request starts the local operator, which is otherwise started only on demand. `--from-file` needs it,
    // because only the operator knows the pool template that the file is compared with.
    if (flags.openFile !== undefined) await api.call('listPools', {})
    return runWithLease(context, api, { ...flags, pool, onLeased }, { KOBE_ENDPOINT: endpoint, KOBE_TOKEN: token })
  })
}

async function runOnEndpoint(context: CommandContext, flags: Flags): Promise<number> {
  const leftMs = countDown(flags.waitTimeoutMs)
  const api = await context.api()
  const limits = { patienceMs: leftMs(), leftMs: leftMs() }
  const from = flags.from === undefined ? undefined : await findLease(context, flags.from, 'active', limits)
  const chosen = (flags.pool ?? from) === undefined ? await withPool(context, flags.command, leftMs()) : {}
  return await runWithLease(context, api, { ...flags, from, ...chosen, waitTimeoutMs: leftMs() })
}

/**
 * Chooses the pool when none was given before `--`. The first word of the command is taken as the pool if it names one,
 * as in `kobe with-lease -- ci-small make test`.
 */
async function withPool(context: CommandContext, command: readonly string[], leftMs: number | undefined) {
  const limits = { patienceMs: leftMs, leftMs }
  const [first, ...others] = command
  const named = (await context.call('listPools', {}, limits)).find(({ name }) => name === first)
  if (named !== undefined && others.length > 0) return { pool: named.name, command: others }
  return { pool: await choosePool(context, limits, 'kobe with-lease <pool> -- <command>') }
}

async function runWithLease(
  context: CommandContext,
  api: KobeApi,
  {
    command,
    contextName,
    gracePeriodMs,
    receiptFile,
    onFailure,
    onLeased,
    openFile,
    archives,
    ...options
  }: Flags & { onLeased?: (cluster: LeasedCluster) => void },
  extraVariables: Readonly<Record<string, string>> = {},
): Promise<number> {
  const { output, signal } = context
  const cluster = await leaseWith(api, {
    ...options,
    signal,
    onWaiting: reportWaiting(context, options.waitTimeoutMs),
    onRetry: reportQuotaWait(context),
    onTrouble: (error) => output.note(`kobe: ${error.message}${error.why === undefined ? '' : ` (${error.why})`}`),
    onEnded: (error) => output.note(errorLines({ message: 'the cluster is gone', why: error.why, fix: undefined })),
  }).finally(output.progressDone)
  onLeased?.(cluster)
  output.hint(describeCluster(cluster))
  const variables = { ...variablesOf(cluster), ...extraVariables }
  let exitCode: number
  let loss: unknown
  let isKept = false
  const report = watchJob(context, cluster, { ...onFailure, gracePeriodMs })
  try {
    await nameContext(cluster, contextName)
    await takeCluster(context, api, cluster, openFile)
    await loadArchives(context, api, cluster, archives)
    exitCode = signal.aborted
      ? interruptCode(signal)
      : await runChild(context, command, { variables, gracePeriodMs, stop: cluster.signal })
    loss = signal.aborted ? undefined : await cluster.check().catch((error: unknown) => error)
    if (loss === undefined) exitCode = await report.afterCommand(exitCode)
    reportJob(context, cluster, exitCode, loss)
    isKept = exitCode !== 0 && loss === undefined && (await report.afterFailure())
  } finally {
    await report.finish()
    if (!isKept) await releaseCluster(context, cluster, options.idleTimeout)
  }
  if (receiptFile !== undefined && !signal.aborted) await saveReceipt(context, cluster, receiptFile)
  else if (options.verified) output.hint(`\`kobe receipt ${cluster.id} --wait\` shows the proof of its cleanup`)
  if (loss !== undefined) throw loss
  return exitCode
}

async function nameContext({ kubeconfigPath }: LeasedCluster, name: string | undefined): Promise<void> {
  if (name) (await import('../../../client/kubeconfig-file.ts')).renameContext(kubeconfigPath, name)
}

async function loadArchives(
  context: CommandContext,
  api: KobeApi,
  { id, kubeconfig, clusterName }: LeasedCluster,
  archives: Flags['archives'],
): Promise<void> {
  if (archives.length === 0) return
  const { openLoader } = await import('../../leases/load-into-lease.ts')
  const loader = await openLoader(context, api, { id, kubeconfig, member: clusterName })
  for (const image of await loader.load(archives)) context.output.hint(`${image} loaded`)
}

const describeCluster = ({ id, clusterName, url, expiresAt = 'it is released' }: LeasedCluster): string =>
  `${id}: cluster ${clusterName}${url === undefined ? '' : ` at ${url}`} until ${expiresAt}`

function variablesOf({ id, pool, clusterName, expiresAt, url, kubeconfigPath }: LeasedCluster) {
  return leaseVariables(
    omitUndefined({ id, profile: pool, cluster_name: clusterName, expires_at: expiresAt, url }),
    kubeconfigPath,
  )
}

/** Releases the lease. A failure is only a warning and does not change the exit code, because the idle timeout ends the lease anyway. */
async function releaseCluster({ output }: CommandContext, cluster: LeasedCluster, idleTimeout: string): Promise<void> {
  try {
    await cluster.release()
    if (!cluster.signal.aborted) output.hint(`${cluster.id} released`)
  } catch (error) {
    const known = asUserError(error)
    if (known === undefined) throw error
    output.note(
      `kobe: ${cluster.id} could not be released (${known.message}); it expires after ${idleTimeout} without use`,
    )
  }
}
