/** Defines `kobe pool status` and `kobe pool history`. */

import { shortDuration } from '../../../base/short-duration.ts'
import { changesOf, describeJobs, remarksOn } from '../../../wording/describe-revision.ts'
import { defineCommand } from '../../define-command.ts'
import { POOL_ARGUMENT, poolArgument } from '../../pools/choose-pool.ts'
import { followOptions, printUpgrade, showUntilResult, UPGRADE_WAIT_OPTIONS } from './show-upgrade.ts'

export const statusCommand = defineCommand({
  details: [
    'Shows the members by revision, the floor, and who holds an outdated member until when.',
    '',
    'With --wait, it exits with 0 once the template that was applied before it started has rolled out, or is untried.',
    'It exits with 8 if the upgrade fails or stalls, with 10 if it is undone or superseded, and with 5 after --timeout.',
  ].join('\n'),
  examples: [
    ['kobe pool status ci-small', 'how far the upgrade is'],
    ['kobe pool status ci-small --wait --timeout 20m', 'in a pipeline, after applying an edit'],
  ],
  args: [POOL_ARGUMENT],
  options: UPGRADE_WAIT_OPTIONS,
  async run(context, input) {
    const { output, call } = context
    const follow = followOptions(input)
    const name = await poolArgument(context, input, 'status')
    if (follow !== undefined) return await showUntilResult(context, name, follow)
    return await output.result(await call('getPoolStatus', { params: { name } }), (status) =>
      printUpgrade(output, status),
    )
  },
})

export const historyCommand = defineCommand({
  details: 'A pool keeps its last ten revisions. JOBS counts the commands of `kobe with-lease`.',
  examples: [['kobe pool history ci-small', 'each revision with its changes, outcome and jobs']],
  args: [POOL_ARGUMENT],
  async run(context, input) {
    const { output, call } = context
    const name = await poolArgument(context, input, 'history')
    return await output.result(await call('getPoolHistory', { params: { name } }), (revisions) => {
      const rows = revisions.flatMap((revision) => {
        const { number, createdAt, outcome } = revision
        const [first = '', ...more] = changesOf(revision)
        const age = shortDuration(Math.max(0, Date.now() - Date.parse(createdAt)))
        const cells = [String(number), age, [outcome, ...remarksOn(revision)].join(', '), describeJobs(revision)]
        return [[...cells, first], ...more.map((change) => [...cells.map(() => ''), change])]
      })
      output.table(['REVISION', 'AGE', 'OUTCOME', 'JOBS', 'CHANGES'], rows)
    })
  },
})
