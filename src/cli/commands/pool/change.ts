/** Defines `kobe pool undo`, `pause`, `resume` and `restart`. */

import type { CommandDefinition, CommandInput } from '../../define-command.ts'
import { stringOption } from '../../define-command.ts'
import { POOL_ARGUMENT, poolArgument } from '../../pools/choose-pool.ts'
import { usageError } from '../../user-error.ts'
import { followOptions, showUntilResult, UPGRADE_WAIT_OPTIONS } from './show-upgrade.ts'

type Verb = 'undo' | 'pause' | 'resume' | 'restart'

function changeCommand(verb: Verb, help: CommandDefinition): CommandDefinition {
  return {
    ...help,
    details: `${help.details}\n\nYour AccessPolicy must list \`${verb}\` under \`upgrades\`.`,
    args: [POOL_ARGUMENT],
    async run(context, input) {
      const { output, call, format } = context
      const follow = followOptions(input)
      const body = undoBody(input)
      const params = { name: await poolArgument(context, input, verb) }
      const result = await (verb === 'undo' ? call('undoPool', { params, body }) : call(`${verb}Pool`, { params }))
      // With --wait and JSON or YAML output, this first result is not printed, so that stdout has a single document:
      // the result of the upgrade.
      if (follow === undefined || format === 'text' || format === 'wide')
        await output.result(result, () => output.line(`${result.message}.`))
      for (const warning of result.warnings) output.note(`kobe: note: ${warning}`)
      return follow && (await showUntilResult(context, params.name, { ...follow, acceptPin: true }))
    },
  }
}

function undoBody(input: CommandInput): { to?: number; clear?: boolean } {
  const to = stringOption(input, 'to')
  const clear = input.options.clear === true
  if (to === undefined) return { clear }
  if (clear) throw usageError('--to and --clear cannot be used together', 'leave out one of them')
  if (!/^[1-9]\d{0,8}$/.test(to))
    throw usageError(`--to ${to} is not the number of a revision`, '`kobe pool history` lists them')
  return { to: Number(to) }
}

export const undoCommand = changeCommand('undo', {
  details: [
    'From now on, no lease gets a member of the undone revision. Its idle members are replaced at once, even below the floor.',
    'The spec is not changed, so GitOps does not revert the pin. It ends when the template, the readiness gates or an undone BootstrapConfig changes.',
    'Until then, Helm, Flux and Argo CD see the pool as failed. On a pinned pool, an undo without --to changes nothing.',
  ].join('\n'),
  examples: [
    ['kobe pool undo ci-small --wait', 'go back to the last revision that worked'],
    ['kobe pool undo ci-small --to 3', 'go back to revision 3'],
    ['kobe pool undo ci-small --clear', 'follow the manifest again'],
  ],
  options: [
    {
      flags: '--to <revision>',
      description:
        'the revision to use in place of the spec (default: the last one that worked, was not undone, and differs in its template or readiness gates)',
    },
    { flags: '--clear', description: 'end the pin, so that the pool follows its spec again' },
    ...UPGRADE_WAIT_OPTIONS,
  ],
})

export const pauseCommand = changeCommand('pause', {
  details: [
    'Leases get, and the pool is refilled from, the revision that served before the unfinished upgrade, or else the current one.',
    'Later edits wait for `kobe pool resume`.',
  ].join('\n'),
  examples: [['kobe pool pause ci-small', 'before a release, or during a doubtful upgrade']],
})

export const resumeCommand = changeCommand('resume', {
  details: 'The pool rolls to its current template.',
  examples: [['kobe pool resume ci-small --wait', 'continue the upgrade, and follow it']],
  options: UPGRADE_WAIT_OPTIONS,
})

export const restartCommand = changeCommand('restart', {
  details:
    'Makes a new revision of the same template, with a new snapshot. It rolls out like any other, a few members at a time.',
  examples: [['kobe pool restart ci-small --wait', 'pick up a moved image tag or a changed URL']],
  options: UPGRADE_WAIT_OPTIONS,
})
