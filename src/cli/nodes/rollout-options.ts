/** The command-line options that `kobe node rollout` and `kobe node plan` share. Other node commands reuse some of them. */

import { omitUndefined } from '../../base/omit-undefined.ts'
import type { Input } from '../../client/api.ts'
import { type CommandInput, givenList, type OptionDefinition, pairsOption, stringOption } from '../define-command.ts'
import { usageError } from '../user-error.ts'
import { INTENDED_CHANGE_OPTIONS, OVERRIDE_OPTIONS, overridesOf } from './override-options.ts'
import { hasSettings, SETTINGS_OPTIONS, settingsOptions } from './settings-options.ts'

export type RolloutRequest = Input<'planRolloutOfSettings'>['body']

export const budgetOptions = (byDefault = 'the maxUnavailable of the group'): readonly OptionDefinition[] => [
  {
    flags: '--max-unavailable <amount>',
    description: `maximum unavailable workers per group, a number or a percentage (default: ${byDefault})`,
  },
  {
    flags: '--allow-last-worker',
    description: 'allow taking down the only schedulable worker, which interrupts its workloads',
  },
  {
    flags: '--order-by <label>',
    description: "take the nodes in the order of this label's values; no batch spans two values",
  },
]

export const SELECTOR_OPTIONS: readonly OptionDefinition[] = [
  { flags: '--node <name>', description: 'only this node; may be repeated', repeatable: true },
  { flags: '--zone <name>', description: 'only nodes of this zone; may be repeated', repeatable: true },
  { flags: '--label <key=value>', description: 'only nodes with this label; may be repeated', repeatable: true },
]

/** The options that select the nodes, and limit how many are down at once. */
export const SCOPE_OPTIONS: readonly OptionDefinition[] = [...budgetOptions(), ...SELECTOR_OPTIONS]

export const ROLLOUT_OPTIONS: readonly OptionDefinition[] = [
  ...SETTINGS_OPTIONS,
  { flags: '--restart', description: 'restart the nodes even if their settings are up to date' },
  {
    flags: '--if-required',
    description:
      'with --restart: only nodes that request it (marker file, condition RebootRequired, or annotation kobe.kunobi.ninja/restart-required)',
  },
  {
    flags: '--if-condition <type>',
    description: 'like --if-required, and also nodes where this condition is True; may be repeated',
    repeatable: true,
  },
  {
    flags: '--if-annotation <key>',
    description: 'like --if-required, and also nodes with this annotation; may be repeated',
    repeatable: true,
  },
  {
    flags: '--restart-id <id>',
    description: 'with --restart: skip nodes already restarted under this ID, to resume (default: a new ID)',
  },
  ...SCOPE_OPTIONS,
  ...OVERRIDE_OPTIONS,
  ...INTENDED_CHANGE_OPTIONS,
]

const LABEL_KEY = /^[A-Za-z0-9][\w./-]{0,316}$/
const AMOUNT = /^([1-9]\d{0,4}|([1-9]\d?|100)%)$/

export function rolloutRequest(input: CommandInput): RolloutRequest {
  return omitUndefined({
    settings: hasSettings(input) ? settingsOptions(input) : undefined,
    restart: restartOf(input),
    ...scopeOf(input),
  })
}

export function scopeOf(
  input: CommandInput,
): Pick<RolloutRequest, 'maxUnavailable' | 'allowLastWorker' | 'orderBy' | 'selector' | 'groups' | 'overrides'> {
  const most = stringOption(input, 'maxUnavailable')
  if (most !== undefined && !AMOUNT.test(most))
    throw usageError(
      `--max-unavailable does not accept ${most}`,
      'pass a number from 1 on, such as 2, or a percentage from 1% to 100%',
    )
  const orderBy = stringOption(input, 'orderBy')
  if (orderBy !== undefined && !LABEL_KEY.test(orderBy))
    throw usageError(
      `--order-by does not accept ${orderBy}`,
      'pass the key of a label, such as topology.kubernetes.io/zone',
    )
  const selector = selectorOf(input)
  return omitUndefined({
    maxUnavailable: most === undefined || most.endsWith('%') ? most : Number(most),
    allowLastWorker: input.options.allowLastWorker === true || undefined,
    orderBy,
    selector: Object.keys(selector).length === 0 ? undefined : selector,
    groups: givenList(input, 'group'),
    overrides: overridesOf(input),
  })
}

export function restartOf(input: CommandInput): RolloutRequest['restart'] {
  const conditions = givenList(input, 'ifCondition')
  const annotations = givenList(input, 'ifAnnotation')
  const id = stringOption(input, 'restartId')
  const isConditional = input.options.ifRequired === true || (conditions ?? annotations) !== undefined
  if (input.options.restart === true)
    return omitUndefined<NonNullable<RolloutRequest['restart']>>({
      when: isConditional ? 'Required' : 'Always',
      conditions,
      annotations,
      id,
    })
  if (!isConditional && id === undefined) return undefined
  throw usageError(
    '--if-required, --if-condition, --if-annotation and --restart-id apply only to restarts',
    'add --restart',
  )
}

function selectorOf(input: CommandInput): NonNullable<RolloutRequest['selector']> {
  const negated = givenList(input, 'label')?.find((text) => /^[^=]*!=/.test(text))
  if (negated !== undefined)
    throw usageError(
      `--label has no negation, so it cannot take ${negated}`,
      'to leave a node out, annotate it do-not-disrupt, or give `kobe node maintain` or `retire` --skip NODE',
    )
  return omitUndefined({
    names: givenList(input, 'node'),
    zones: givenList(input, 'zone'),
    matchLabels: pairsOption(input, 'label', (text) =>
      usageError(`--label ${text} is not a key and a value`, 'write it like --label disk=ssd'),
    ),
  })
}
