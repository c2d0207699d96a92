import { writeFile } from 'node:fs/promises'
import { resolve } from 'node:path'
import { omitUndefined } from '../../base/omit-undefined.ts'
import { DEFAULT_IDLE_TIMEOUT } from '../../client/keep-alive.ts'
import { type LeasedCluster, leaseWith } from '../../client/lease-cluster.ts'
import {
  type CommandContext,
  type CommandInput,
  defineCommand,
  durationOption,
  stringOption,
} from '../define-command.ts'
import { leaseVariables } from '../dotenv.ts'
import { asUserError, errorLines } from '../handle-error.ts'
import { interruptCode } from '../interrupt.ts'
import { REQUEST_OPTIONS, requestOptions } from '../lease-options.ts'
import { runChild } from '../run-child.ts'
import { reportWaiting } from '../show-lease.ts'
import { EXIT, UserError } from '../user-error.ts'

const DEFAULT_GRACE_PERIOD_MS = 10_000

export const withLeaseCommand = defineCommand({
  details: [
    'The command gets KUBECONFIG, KOBE_LEASE_ID, KOBE_POOL, KOBE_CLUSTER and KOBE_EXPIRES_AT in its environment. While it runs, the',
    'lease is kept alive and extended as far as your policy allows.',
    '',
    'SIGINT, SIGTERM and SIGHUP are forwarded. The command and its subprocesses are killed after --grace-period, or on the third',
    'signal. Ctrl-C on a terminal starts no grace period, because interactive commands handle it.',
    '',
    'When the command exits, the cluster is released and the kubeconfig removed. If kobe itself is killed, the lease expires after',
    '--idle-timeout.',
    '',
    'If the lease ends or its cluster is lost, kobe says why, stops the command as for SIGTERM, and exits with 125. It also exits',
    'with 125 if the cluster is down when the command ends and is not back within 15 seconds.',
    '',
    "Otherwise exits with the command's exit code, or 128 + n if signal n killed it; 125: kobe failed, 126: the command is not",
    'executable, 127: it was not found.',
  ].join('\n'),
  examples: [
    ['kobe with-lease ci-small -- kubectl get ns', 'one command'],
    [
      "kobe with-lease ci-small --ttl 30m -- sh -c 'kubectl apply -f . && ./test.sh'",
      'several commands, with a 30 minute TTL',
    ],
    ['kobe with-lease ci-small --idle-timeout 30s -- ./test.sh', 'free the cluster within 30 s if this machine dies'],
  ],
  args: [
    { name: 'pool', description: 'pool to lease from', required: true, complete: 'pool' },
    { name: 'command', description: 'command to run, after `--`', required: true, rest: true },
  ],
  options: [
    ...REQUEST_OPTIONS,
    {
      flags: '--idle-timeout <duration>',
      description: 'end the lease after this long without heartbeats or use',
      default: DEFAULT_IDLE_TIMEOUT,
    },
    { flags: '--wait-timeout <duration>', description: 'cancel the request after waiting this long' },
    {
      flags: '--receipt <file>',
      description: 'implies --verified: wait for the teardown receipt, save and acknowledge it; fail without proof',
      complete: 'file',
    },
    { flags: '--grace-period <duration>', description: 'time the command gets to exit after a signal (default: 10s)' },
  ],
  async run(context, input) {
    const flags = parseFlags(input)
    try {
      return await runWithLease(context, flags)
    } catch (error) {
      const known = asUserError(error)
      if (known === undefined) throw error
      throw new UserError(known.message, { ...known, exitCode: EXIT.withLease, cause: error })
    }
  },
})

function parseFlags(input: CommandInput) {
  durationOption(input, 'idleTimeout')
  const request = requestOptions(input)
  const receiptFile = stringOption(input, 'receipt')
  return {
    ...request,
    verified: request.verified || receiptFile !== undefined,
    receiptFile,
    pool: input.args[0] ?? '',
    command: input.rest,
    gracePeriodMs: durationOption(input, 'gracePeriod') ?? DEFAULT_GRACE_PERIOD_MS,
    idleTimeout: stringOption(input, 'idleTimeout') ?? DEFAULT_IDLE_TIMEOUT,
    waitTimeoutMs: durationOption(input, 'waitTimeout'),
  }
}

async function runWithLease(
  context: CommandContext,
  { command, gracePeriodMs, receiptFile, ...options }: ReturnType<typeof parseFlags>,
): Promise<number> {
  const { output, signal } = context
  const api = await context.api()
  const cluster = await leaseWith(api, {
    ...options,
    signal,
    onWaiting: reportWaiting(context, options.waitTimeoutMs),
    onTrouble: (error) => output.note(`kobe: ${error.message}${error.why === undefined ? '' : ` (${error.why})`}`),
    onEnded: (error) => output.note(errorLines({ message: 'the cluster is gone', why: error.why, fix: undefined })),
  }).finally(output.progressDone)
  output.hint(`${cluster.id}: cluster ${cluster.clusterName} until ${cluster.expiresAt ?? 'it is released'}`)
  let exitCode: number
  let loss: unknown
  try {
    exitCode = signal.aborted
      ? interruptCode(signal)
      : await runChild(context, command, { variables: variablesOf(cluster), gracePeriodMs, stop: cluster.signal })
    loss = signal.aborted ? undefined : await cluster.check().catch((error: unknown) => error)
  } finally {
    await releaseCluster(context, cluster, options.idleTimeout)
  }
  if (receiptFile !== undefined && !signal.aborted) await saveReceipt(context, cluster, receiptFile)
  else if (options.verified) output.hint(`\`kobe receipt ${cluster.id} --wait\` shows the proof of its cleanup`)
  if (loss !== undefined) throw loss
  return exitCode
}

async function saveReceipt(
  { output, signal, cwd }: CommandContext,
  cluster: LeasedCluster,
  file: string,
): Promise<void> {
  const result = await cluster
    .receipt({ signal, onWaiting: ({ message }) => output.progress(message) })
    .finally(output.progressDone)
  const fix = `the receipt is kept: \`kobe receipt ${cluster.id}\` shows it`
  await writeFile(resolve(cwd, file), `${JSON.stringify(result, null, 2)}\n`).catch((cause: Error) => {
    throw new UserError(`cannot write ${file}`, { why: cause.message, fix, cause })
  })
  if (result.state !== 'verified') throw new UserError(result.message, { fix })
  await cluster.acknowledgeReceipt()
  output.hint(`${result.message}; the receipt is in ${file}`)
}

function variablesOf({ id, pool, clusterName, expiresAt, kubeconfigPath }: LeasedCluster) {
  return leaseVariables(
    omitUndefined({ id, profile: pool, cluster_name: clusterName, expires_at: expiresAt }),
    kubeconfigPath,
  )
}

/** A failed release does not change the exit code: the idle timeout ends the lease anyway. */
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
