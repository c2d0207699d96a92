import { shortDuration } from '../../../base/short-duration.ts'
import type { Answer } from '../../../client/api.ts'
import { ignoreError } from '../../../client/errors.ts'
import { poll } from '../../../client/poll.ts'
import { type CommandContext, defineCommand, durationOption, stringOption } from '../../define-command.ts'
import { EXIT, usageError } from '../../user-error.ts'

type Member = Answer<'getQuarantine'>

const DEFAULT_TIMEOUT_MS = 60_000
const MEMBER = { name: 'member', description: 'name of the quarantined member', required: true }
const TIMEOUT = {
  flags: '--timeout <duration>',
  description: 'stop waiting for the operator after this long (default: 1m)',
}

const listCommand = defineCommand({
  examples: [['kobe quarantine list', 'each member with its age, the reason and what is left']],
  async run(context) {
    await context.output.result(await context.call('listQuarantine', {}), (members) => {
      if (members.length > 0) printMembers(context, members)
      else context.output.hint('No member is quarantined.')
    })
  },
})

const retryCommand = defineCommand({
  details: 'Kobe repeats and checks the cleanup. Exit code 12 means that parts remain.',
  examples: [['kobe quarantine retry pool-ci-small-3', 'after removing what was left']],
  args: [MEMBER],
  options: [TIMEOUT],
  async run(context, input) {
    const [name = ''] = input.args
    const timeoutMs = durationOption(input, 'timeout')
    await context.call('retryQuarantine', { params: { name } })
    return await report(context, name, await waitForOperator(context, name, timeoutMs), 'is proven gone')
  },
})

const releaseCommand = defineCommand({
  details: [
    'Frees its slot in the pool. The member is never leased again, and Kobe stops tracking what is left of it.',
    'Your identity and the reason go into the receipt and the audit log.',
  ].join('\n'),
  examples: [["kobe quarantine release pool-ci-small-3 --reason 'disk shredded, OPS-412'", 'give up the proof']],
  args: [MEMBER],
  options: [
    {
      flags: '--reason <text>',
      description: 'why you release the member without proof of its cleanup (required; prompted for on a terminal)',
    },
    TIMEOUT,
  ],
  async run(context, input) {
    const [name = ''] = input.args
    const timeoutMs = durationOption(input, 'timeout')
    const reason = (
      stringOption(input, 'reason') ?? (await context.ask?.(`Why release ${name} without proof? `))
    )?.trim()
    if (!reason) throw usageError('a release needs a reason', "add --reason '<why>'")
    const { subjects } = await context.call('releaseQuarantine', { params: { name }, body: { reason } })
    for (const subject of subjects) context.output.note(`no longer tracked: ${subject}`)
    return await report(context, name, await waitForOperator(context, name, timeoutMs), 'is released from quarantine')
  },
})

export const quarantineCommand = defineCommand({
  details:
    'A member is quarantined when its verified cleanup fails. It is never leased, and counts against the limit of its pool.',
  examples: [['kobe quarantine list', 'what is quarantined, and why']],
  subcommands: [
    { name: 'list', summary: 'List the quarantined members', load: async () => listCommand },
    { name: 'retry', summary: 'Repeat the cleanup of a member', load: async () => retryCommand },
    { name: 'release', summary: 'Give up the proof for a member', load: async () => releaseCommand },
  ],
})

function printMembers({ output }: CommandContext, members: readonly Member[]): void {
  const rows = members.flatMap(({ name, pool = '-', lease = '-', since, reason, subjects: [first = '-', ...more] }) => {
    const cells = [name, pool, lease, since === undefined ? '-' : shortDuration(Date.now() - Date.parse(since)), reason]
    return [[...cells, first], ...more.map((subject) => [...cells.map(() => ''), subject])]
  })
  output.table(['MEMBER', 'POOL', 'LEASE', 'AGE', 'REASON', 'LEFT'], rows)
}

/**
 * Waits until the operator has handled the retry or release of a member. Returns the member if it is still quarantined,
 * and otherwise undefined.
 */
async function waitForOperator(
  context: CommandContext,
  name: string,
  timeoutMs = DEFAULT_TIMEOUT_MS,
): Promise<Member | undefined> {
  const api = await context.api()
  const ifReleased = ignoreError(({ reason }) => reason === 'quarantine_not_found')
  return await poll<Member | undefined>(api, {
    signal: context.signal,
    timeoutMs,
    intervalMs: 250,
    expectServer: true,
    read: (retries) => api.call('getQuarantine', { params: { name } }, retries).catch(ifReleased),
    isDone: (member) => !member?.pending,
    timedOut: () => ({
      message: `the operator has not finished with ${name} yet`,
      fix: 'the request is stored; check `kobe quarantine list` and `kobe status`',
    }),
  })
}

async function report(
  context: CommandContext,
  name: string,
  member: Member | undefined,
  success: string,
): Promise<number> {
  const { output } = context
  await output.result({ name, status: member ? 'quarantined' : 'released', ...member }, () => {
    output.line(`${name} ${member === undefined ? success : 'stays quarantined'}`)
    if (member !== undefined) printMembers(context, [member])
  })
  return member === undefined ? EXIT.ok : EXIT.unproven
}
