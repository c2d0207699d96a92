/** The options with which an administrator selects the leases of one identity or team. */
import type { Answer, LeaseSummary } from '../../client/api.ts'
import { type CommandContext, type CommandInput, type OptionDefinition, stringOption } from '../define-command.ts'
import { EXIT, UserError } from '../user-error.ts'

export const HOLDER_OPTIONS: readonly OptionDefinition[] = [
  {
    flags: '--identity <name>',
    description: 'the leases of this identity, under any AccessPolicy; needs the verb `view`',
  },
  {
    flags: '--team <name>',
    description: 'the leases of this team; needs the verb `view` under `leases`, or under `teamLeases` for your own',
  },
]

/** Returns a function that tells whether a lease is selected, or undefined if neither option is given. */
export function holderFilter(input: CommandInput): ((lease: LeaseSummary) => boolean) | undefined {
  const identity = stringOption(input, 'identity')
  const team = stringOption(input, 'team')
  if (identity === undefined && team === undefined) return undefined
  return (lease) =>
    (identity === undefined || lease.requester === identity) && (team === undefined || lease.team === team)
}

/**
 * Tells a caller who may view only the leases of their own team that others are hidden. An empty list would otherwise
 * read as "there are none".
 * @throws UserError if `--team` names another team, or if `--identity` has selected nothing and so may be of another team.
 */
export function noteTeamLimit(
  { output }: Pick<CommandContext, 'output'>,
  input: CommandInput,
  { auth }: Answer<'getStatus'>,
  selected: readonly LeaseSummary[],
): void {
  const own = auth.sessions[0]?.viewsOnlyTeam
  if (own === undefined) return
  const limit = `may view only the leases of team ${own}`
  const [team, identity] = [stringOption(input, 'team'), stringOption(input, 'identity')]
  const mayBeHidden = team === undefined ? identity !== undefined && selected.length === 0 : team !== own
  if (mayBeHidden)
    throw new UserError(`you ${limit}`, {
      why: team === undefined ? `${identity} has no lease there, but may have some in another team` : undefined,
      fix: 'ask an administrator for `view` under `leases`',
      exitCode: EXIT.auth,
    })
  if (team === undefined) output.note(`You ${limit}.`)
}
