/** Reads the command line of `kobe node maintain` or `kobe node retire`. */

import { basename } from 'node:path'
import { DNS_LABEL } from '../../../../api/field.ts'
import { omitUndefined } from '../../../../base/omit-undefined.ts'
import { hasPlaceholder } from '../../../../core/maintain/command/targets.ts'
import type { MaintainRequest } from '../../../../core/maintain/maintain-request.ts'
import type { RunOptions } from '../../../../core/maintain/record/record.ts'
import type { RolloutPlan } from '../../../../core/nodes/state/cluster-insight.ts'
import {
  type CommandInput,
  durationText,
  firstGiven,
  flagOf,
  givenList,
  listOption,
  type OptionName,
  type StringOptionName,
  stringOption,
} from '../../../define-command.ts'
import { restartOf, scopeOf } from '../../../nodes/rollout-options.ts'
import { usageError } from '../../../user-error.ts'
import { changeOption, clusterOptionsOf, reasonOption } from '../kubeconfig-options.ts'
import { REFUSED_OPTIONS } from './maintain-options.ts'
import { checksOf, countChecks, onlyIfOf, refuseUnknownPlaceholder } from './request-commands.ts'
import { readScripts, type WatchedScripts } from './scripts.ts'
import { parseUntil } from './until-option.ts'
import { parseWindow } from './window-option.ts'

export interface TypedRequest extends MaintainRequest {
  /** The options as the user gave them, from which an error builds the command line to try next. */
  readonly given: CommandInput['options']
  /** With `--file`: the flags and the command without those of the file, and the folder in which the commands run. */
  readonly file?: { readonly flags: Pick<CommandInput, 'options' | 'rest'>; readonly folder: string }
  /** When the command line was read, by this machine's clock. */
  readonly givenAt: number
  /** The name under which the output shows the command, if Kobe built the command itself, as `kobe node drill` does. */
  readonly commandTitle?: string | undefined
  /** An additional check of the plan, which throws to refuse the run. */
  readonly requireRunnable?: (plan: RolloutPlan) => void
  readonly reportFile: string | undefined
  readonly scripts?: WatchedScripts
}

/** Turns parsed options back into the words of a command line. */
export const wordsOf = (options: readonly [string, unknown][]): string[] =>
  options.flatMap(([name, value]) => {
    if (typeof value === 'boolean') return value ? flagOf(name) : flagOf(name).replace('--', '--no-')
    return [value ?? []].flat().flatMap((one) => [flagOf(name), String(one)])
  })

/** The options with which a user sets a safeguard aside or decides about a node. None of their values is secret. */
const OVERRIDE = /^(allow|accept|discard|skip|retry|assumeDone|withoutChecks|force|maxFailed)/

const SELECTORS = ['group', 'node', 'zone', 'label', 'ifCondition', 'ifAnnotation'] as const

const needingResume = ({ options }: CommandInput, retires: boolean): OptionName[] => [
  'retry',
  ...(options.change && !options.abort ? [] : (['retryChanged'] as const)),
  'withoutChecks',
  ...(retires || options.abort ? (['assumeDone'] as const) : []),
]

function refuseStrayOptions(input: CommandInput, retires: boolean): void {
  const { options, rest } = input
  const given = (names: readonly OptionName[]): string | undefined => {
    const name = firstGiven(input, names)
    return name && flagOf(name)
  }
  const refused = given((Object.keys(options) as OptionName[]).filter((name) => flagOf(name) in REFUSED_OPTIONS))
  if (refused) throw usageError(`${refused} cannot be used here: ${REFUSED_OPTIONS[refused]}`, 'remove it')
  const decision = given(needingResume(input, retires))
  if (decision && !options.resume) throw usageError(`${decision} needs --resume`, 'add that option')
  const besideAbort =
    given([
      'resume',
      'report',
      'onlyIf',
      'healthyIf',
      'nextIf',
      'until',
      'replace',
      'skip',
      ...(retires ? [] : SELECTORS),
    ]) ??
    (rest.length > 0 && 'a command')
  if (options.abort && besideAbort)
    throw usageError(`--abort cannot be combined with ${besideAbort}`, 'remove one of them')
}

function requireCommand({ options, rest }: CommandInput, example: string): void {
  if (!rest[0] && !options.abort && !options.dryRun)
    throw usageError('the command is missing', `add it after \`--\`, as in \`kobe node ${example}\``)
}

function refuseStandingDamage({ options }: CommandInput): void {
  if (options.scheduled && options.acceptDamage && !options.resume)
    throw usageError(
      '--accept-damage would let every scheduled run ignore what the one before has broken',
      'remove it, or add --resume to accept the damage once',
    )
}

function refuseContradictions(input: CommandInput): void {
  const { options } = input
  if (options.reboots && options.settleEveryNode)
    throw usageError(
      '--settle-every-node has no effect with --reboots, which waits for every reboot',
      'remove one of them',
    )
  if (options.recoveryTimeout && !options.nextIf)
    throw usageError('--recovery-timeout has no effect without --next-if', 'remove it, or add a check')
  const ofRoom = firstGiven(input, ['roomNamespace', 'roomImage', 'roomWindow'])
  if (ofRoom && !options.makeRoom && !options.resume)
    throw usageError(`${flagOf(ofRoom)} has no effect without --make-room`, 'remove it, or add that option')
  if (options.roomWindow && options.replace)
    throw usageError(
      '--room-window has no effect with --replace, which makes room for one batch at a time',
      'remove it',
    )
  const both = listOption(input, 'retry').find((node) => listOption(input, 'assumeDone').includes(node))
  if (both !== undefined) throw usageError(`--retry and --assume-done both name ${both}`, 'remove one of them')
  const decided = [...listOption(input, 'retry'), ...listOption(input, 'assumeDone')]
  const skipped = listOption(input, 'skip').find((node) => decided.includes(node))
  if (skipped !== undefined)
    throw usageError(`--skip names ${skipped}, and so does --retry or --assume-done`, 'remove one of them')
}

function maxFailedOf(input: CommandInput): number | undefined {
  const text = stringOption(input, 'maxFailed')
  if (text === undefined || /^\d{1,2}$/.test(text)) return text === undefined ? undefined : Number(text)
  throw usageError(`--max-failed does not accept ${text}`, 'pass a number of nodes from 0 to 99')
}

export const durationOrZero = (input: CommandInput, name: StringOptionName): string | undefined =>
  /^0[smhd]?$/.test(stringOption(input, name) ?? '') ? '0s' : durationText(input, name)

/** A resume keeps whether its change recurs, because it need not repeat the options that say so. */
function changeOptionsOf(input: CommandInput): Partial<RunOptions> {
  const change = changeOption(input)
  if (change === undefined) return {}
  const recurs = firstGiven(input, ['scheduled', 'olderThan', 'onlyIf', 'ifCondition', 'ifAnnotation']) !== undefined
  return input.options.resume && !input.options.file ? { change } : { change, isAppliedOnce: !recurs }
}

function roomOptionsOf(input: CommandInput): Partial<RunOptions> {
  const roomNamespace = stringOption(input, 'roomNamespace')
  const window = stringOption(input, 'roomWindow')
  if (roomNamespace !== undefined && !new RegExp(DNS_LABEL).test(roomNamespace))
    throw usageError(`--room-namespace does not accept ${roomNamespace}`, 'pass the name of a namespace')
  if (window !== undefined && !/^[1-9]\d{0,3}$/.test(window))
    throw usageError(`--room-window does not accept ${window}`, 'pass a number of nodes from 1 on')
  return omitUndefined({
    roomNamespace,
    roomImage: stringOption(input, 'roomImage'),
    roomWindow: window === undefined ? undefined : Number(window),
  })
}

export function parseRetirement(input: CommandInput): TypedRequest {
  const request = parseRequest(input, 'retire')
  const replaces = input.options.replace === true
  if (replaces) requireCommand(input, 'retire --label image=v1 --replace -- ./terminate.sh {machine}')
  if (request.mode === 'start' && !request.hasSelectors)
    throw usageError('no nodes are chosen', 'add --label, --zone or --node, as in `kobe node retire --label pool=old`')
  if (request.checks.some(({ command }) => command.some((word) => hasPlaceholder(word) || word.includes('{machine}'))))
    throw usageError(
      'a check cannot use {node}, {address} or {machine} here, because a retired node does not return',
      'let it check the cluster or the service',
    )
  return { ...request, options: { ...request.options, retirement: { replaces, hasCommand: input.rest.length > 0 } } }
}

export function parseRequest(input: CommandInput, verb: MaintainRequest['verb'] = 'maintain'): TypedRequest {
  refuseStrayOptions(input, verb === 'retire')
  if (verb === 'maintain') requireCommand(input, 'maintain -- ./patch.sh {node}')
  refuseContradictions(input)
  refuseStandingDamage(input)
  refuseUnknownPlaceholder(input)
  // The run reads it again by the API server's clock, but a mistake should not wait for the connection.
  parseUntil(stringOption(input, 'until'), Date.now())
  const flag = (name: OptionName): boolean | undefined =>
    input.options[name] === undefined ? undefined : input.options[name] === true
  const { selector, groups = ['workers'], ...limits } = scopeOf(input)
  const restart = restartOf({ ...input, options: { ...input.options, restart: true } })
  return {
    verb,
    mode: (['abort', 'resume'] as const).find(flag) ?? 'start',
    isScheduled: flag('scheduled') === true,
    given: input.options,
    command: input.rest,
    program: basename(input.rest[0] ?? ''),
    onlyIf: onlyIfOf(input),
    checks: checksOf(input),
    dropsChecks: flag('withoutChecks') === true,
    windows: listOption(input, 'window').map(parseWindow),
    clusterName: stringOption(input, 'clusterName'),
    checksHosts: !flag('skipHostCheck'),
    givenAt: Date.now(),
    hasSelectors: firstGiven(input, SELECTORS) !== undefined,
    selection: omitUndefined({ selector, groups, restart }),
    reportFile: stringOption(input, 'report'),
    isDryRun: flag('dryRun') === true,
    overrideWords: wordsOf(Object.entries(input.options).filter(([name]) => OVERRIDE.test(name))),
    retry: listOption(input, 'retry'),
    retriesChanged: flag('retryChanged') === true,
    clusterOptions: clusterOptionsOf(input),
    assumeDone: listOption(input, 'assumeDone'),
    options: omitUndefined<Partial<RunOptions>>({
      ...limits,
      hasDefaultGroup: (verb === 'maintain' && !input.options.group && !input.options.resume) || undefined,
      commandTimeout: durationText(input, 'commandTimeout'),
      nodeTimeout: durationText(input, 'nodeTimeout'),
      hasNodeTimeout: input.options.nodeTimeout !== undefined || undefined,
      soak: durationOrZero(input, 'soak'),
      checks: countChecks(input),
      recoveryTimeout: durationText(input, 'recoveryTimeout'),
      askTimeout: durationText(input, 'askTimeout'),
      settleEveryNode: flag('settleEveryNode'),
      drainTimeout: durationText(input, 'drainTimeout'),
      jobTimeout: durationText(input, 'jobTimeout'),
      settleTime: durationOrZero(input, 'settleTime'),
      loadBalancerDelay: durationOrZero(input, 'loadBalancerDelay'),
      reboots: flag('reboots'),
      recreates: flag('recreates'),
      force: flag('force'),
      makeRoom: flag('makeRoom'),
      allowPoolGrowth: flag('allowPoolGrowth'),
      ...roomOptionsOf(input),
      allowUnreadyWorkers: flag('allowUnreadyWorkers'),
      skip: givenList(input, 'skip'),
      maxFailed: maxFailedOf(input),
      reason: reasonOption(input),
      ...changeOptionsOf(input),
      olderThan: durationText(input, 'olderThan'),
    }),
  }
}

/** Returns the request with the scripts of its command, which runs in the folder `cwd`. */
export const withScripts = (request: TypedRequest, cwd: string): TypedRequest =>
  request.command.length === 0 ? request : { ...request, scripts: readScripts(request.command, cwd) }
