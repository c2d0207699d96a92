/** The options with which an administrator selects the leases of one identity or team. */
import type { LeaseSummary } from '../../client/api.ts'
import { type CommandInput, type OptionDefinition, stringOption } from '../define-command.ts'

export const HOLDER_OPTIONS: readonly OptionDefinition[] = [
  {
    flags: '--identity <name>',
    description: 'the leases of this identity, under any AccessPolicy; needs the verb `view` under `leases`',
  },
  { flags: '--team <name>', description: 'the leases of this team; needs the verb `view` under `leases`' },
]

/** Returns a function that tells whether a lease is selected, or undefined if neither option is given. */
export function holderFilter(input: CommandInput): ((lease: LeaseSummary) => boolean) | undefined {
  const identity = stringOption(input, 'identity')
  const team = stringOption(input, 'team')
  if (identity === undefined && team === undefined) return undefined
  return (lease) =>
    (identity === undefined || lease.requester === identity) && (team === undefined || lease.team === team)
}
