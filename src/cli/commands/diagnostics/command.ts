import { join, resolve } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { plural } from '../../../base/plural.ts'
import type { Answer } from '../../../client/api.ts'
import { ignoreError } from '../../../client/errors.ts'
import { type CommandContext, defineCommand, stringOption } from '../../define-command.ts'
import { findLease } from '../../leases/find-lease.ts'
import { printFields } from '../../leases/show-lease.ts'
import { bundleFiles, plainName, writeBundle } from '../../leases/unpack-diagnostics.ts'

type DiagnosticsSummary = Answer<'getLeaseDiagnostics'>

export const diagnosticsCommand = defineCommand({
  details: [
    "If --diagnostics or the pool enables them, Kobe captures the cluster's events, resources and log tails when a",
    'lease ends. They are kept for days after the lease is gone; use the lease ID to get them.',
    '',
    'By default, kobe prints a summary. With --output-dir, it writes bundle.json, resources/<kind>.json and',
    'logs/<namespace>_<pod>_<container>.log to a subdirectory named after the lease, with mode 0600.',
  ].join('\n'),
  examples: [
    ['kobe diagnostics lease-3f9c0a5be1d2', 'show size and retention'],
    ['kobe diagnostics lease-3f9c0a5be1d2 --output-dir .', 'as files'],
  ],
  args: [{ name: 'lease', description: 'lease id, alias or pool', required: true, complete: 'any-lease' }],
  options: [
    { flags: '--output-dir <folder>', description: 'where to write the files', complete: 'file' },
    { flags: '--force', description: 'overwrite existing files' },
  ],
  async run(context, input) {
    const { output, cwd } = context
    const params = { id: await findLease(context, input.args[0], 'ended first') }
    const stored = await getWhenCaptured(context, params)
    const download = async () => bundleFiles({ ...(await context.call('downloadLeaseDiagnostics', { params })) })
    const target = stringOption(input, 'outputDir')
    const folder = target === undefined ? undefined : join(resolve(cwd, target), plainName(params.id))
    const files = folder === undefined ? [] : writeBundle(folder, await download(), input.options.force === true)
    await output.result({ ...stored, ...(folder === undefined ? {} : { folder, files }) }, () => {
      show(context, stored)
      if (folder === undefined) output.hint(`kobe diagnostics ${params.id} --output-dir . downloads them`)
      else printFields(context, [['Written', `${plural(files.length, 'file')} in ${folder}`]])
    })
  },
})

const POLL_INTERVAL_MS = 500

/**
 * Waits until the capture of a lease's diagnostics has finished, and returns their summary. A CI job typically asks
 * right after the release, while the capture is still running. The server limits how long a capture takes.
 */
async function getWhenCaptured(context: CommandContext, params: { id: string }): Promise<DiagnosticsSummary> {
  const { output, signal } = context
  const isCapturing = () =>
    context.call('planLease', { params }).then(
      ({ upcoming }) => upcoming.some(({ kind }) => kind === 'DiagnosticsTimeout'),
      // Errors from Kobe itself are ignored here. The lease may be gone although its diagnostics still exist, and the
      // `getLeaseDiagnostics` request reports any real problem.
      ignoreError(({ code, fromGateway }) => code !== 'unreachable' && !fromGateway),
    )
  while (await isCapturing()) {
    output.progress(`${params.id}: capturing diagnostics`)
    await sleep(POLL_INTERVAL_MS, undefined, { signal })
  }
  output.progressDone()
  return await context.call('getLeaseDiagnostics', { params })
}

function show(
  context: CommandContext,
  { lease_id, captured_at, kept_until, bytes, complete }: DiagnosticsSummary,
): void {
  printFields(context, [
    ['Lease', lease_id],
    ['Captured', captured_at],
    ['Kept until', kept_until],
    ['Size', `${bytes} bytes`],
    ['Complete', complete ? 'yes' : 'no: a limit was reached or a read failed; see `omitted` in bundle.json'],
  ])
}
