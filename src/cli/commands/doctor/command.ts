import { resolve } from 'node:path'
import { plural } from '../../../base/plural.ts'
import type { Answer } from '../../../client/api.ts'
import { KobeError } from '../../../client/errors.ts'
import { type CommandContext, type CommandInput, defineCommand, stringOption } from '../../define-command.ts'
import { printAttention } from '../../terminal/attention-list.ts'
import { aligned, piece, type Tone } from '../../terminal/live/line.ts'
import { EXIT, type ExitCode, usageError, userErrorOf } from '../../user-error.ts'

type Finding = Answer<'getDoctor'>['findings'][number]

interface Report {
  readonly findings: readonly Finding[]
  /** The exit code, if the request to the operator failed. Otherwise the exit code is derived from the findings. */
  readonly exitCode?: ExitCode
}

export const doctorCommand = defineCommand({
  details: [
    "Checks the operator, its rights, the CRDs, certificates, and what each pool's backend and each cluster's provider need.",
    'Begins with what needs a person. A freeze that a person has set is listed, but does not change the exit code.',
    'Changes nothing. It asks the operator, which answers administrators only. If the operator is down, pass --kubeconfig.',
    'Exits with 13 if it finds an error, and with 14 if there are only warnings or checks that could not be made.',
  ].join('\n'),
  examples: [
    ['kobe doctor', 'every check, with what to do about each finding'],
    ['kobe doctor --kubeconfig ~/.kube/config', 'without the operator'],
    ['kobe doctor --quiet', 'only what needs attention'],
  ],
  options: [
    { flags: '--containers', description: 'check only Docker or Podman, without a running Kobe' },
    {
      flags: '--kubeconfig <path>',
      description: "check through the host cluster's API, with an administrator's kubeconfig",
      complete: 'file',
    },
    {
      flags: '--namespace <name>',
      description: "with --kubeconfig: the operator's namespace (default: OPERATOR_NAMESPACE, else kobe-system)",
    },
  ],
  async run(context, input) {
    const { findings, exitCode = exitCodeOf(findings) } = await examine(context, input)
    await context.output.result({ sound: exitCode === EXIT.ok, findings }, () => print(context, findings))
    return exitCode
  },
})

async function examine(context: CommandContext, input: CommandInput): Promise<Report> {
  if (input.options.containers === true)
    return {
      findings: await (await import('../../../backends/embedded/container-engine/examine-engine.ts')).examineEngine(),
    }
  const kubeconfig = stringOption(input, 'kubeconfig')
  const namespace = stringOption(input, 'namespace')
  if (kubeconfig !== undefined) {
    const { examineFromOutside } = await import('./run-doctor.ts')
    const path = resolve(context.cwd, kubeconfig)
    return { findings: await examineFromOutside(path, namespace ?? context.env.namespace, context.signal) }
  }
  if (namespace !== undefined)
    throw usageError('--namespace needs --kubeconfig', 'an operator checks its own namespace')
  try {
    // The request is retried only briefly, because the user wants an outage to be reported, not waited out.
    return await context.call('getDoctor', {}, { patienceMs: 3_000 })
  } catch (error) {
    if (!(error instanceof KobeError)) throw error
    return withoutOperator(error)
  }
}

function withoutOperator(error: KobeError): Report {
  const { message, why, fix, exitCode } = userErrorOf(error)
  const said = [message, why].filter(Boolean).join(': ')
  const outside =
    "run `kobe doctor --kubeconfig FILE` with an administrator's kubeconfig of the cluster that Kobe runs in"
  const result = exitCode === EXIT.unavailable ? 'error' : 'unchecked'
  const rest = 'rights, CRDs, certificates, pools and clusters were not checked'
  const findings: Finding[] = [
    { check: 'operator', subject: 'API', result, message: said, fix: fix ?? outside },
    { check: 'operator', subject: 'all other checks', result: 'unchecked', message: rest, fix: outside },
  ]
  return { findings, exitCode }
}

const needsAttention = ({ result }: Finding): boolean => result !== 'ok' && result !== 'note'

function exitCodeOf(findings: readonly Finding[]): ExitCode {
  if (findings.some(({ result }) => result === 'error')) return EXIT.faulty
  return findings.some(needsAttention) ? EXIT.doubtful : EXIT.ok
}

const TONES: Readonly<Record<Finding['result'], Tone>> = {
  ok: 'good',
  note: 'faint',
  warning: 'busy',
  error: 'bad',
  unchecked: 'busy',
}

function print({ output, quiet }: CommandContext, findings: readonly Finding[]): void {
  const shown = findings.filter((finding) => !quiet || needsAttention(finding))
  printAttention(
    output,
    shown.flatMap(({ attention }) => attention ?? []),
  )
  const rows = shown
    .filter(({ attention }) => attention === undefined)
    .flatMap(({ result, check, subject, message, fix }) => [
      [piece(result, TONES[result]), piece(check), piece(`${subject}: ${message}`)],
      ...(fix === undefined ? [] : [[piece(''), piece(''), piece(`fix: ${fix}`, 'strong')]]),
    ])
  for (const line of aligned(rows)) output.line(line)
  if (quiet) return
  const count = (wanted: Finding['result']) => findings.filter(({ result }) => result === wanted).length
  const summary = `${plural(count('error'), 'error')}, ${plural(count('warning'), 'warning')}, ${plural(count('unchecked'), 'check')} not made.`
  output.line()
  output.line(findings.some(needsAttention) ? summary : 'No problems found.')
}
