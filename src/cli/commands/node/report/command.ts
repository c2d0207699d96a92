import { defineCommand } from '../../../define-command.ts'
import { OPERATION_ARGUMENT } from '../../../nodes/cluster-argument.ts'
import { findOperation } from '../../../nodes/find-operation.ts'
import type { RunReport } from '../maintain/report.ts'
import { markdownReport } from './markdown-report.ts'
import { readKeptReport } from './run-report.ts'

export const reportCommand = defineCommand({
  details: [
    'Prints Markdown: who asked for which change, the steps of each node, the waits with their reasons, and the gaps.',
    'With a cluster, it reports on the current or last operation. The exit code does not depend on how that ended.',
    'It also takes the name of a run of `kobe node maintain` or `retire` that has ended on this machine.',
  ].join('\n'),
  examples: [
    ['kobe node report prod-1', 'the latest operation, for a change ticket'],
    ['kobe node report prod-1 -o json', 'the same for a program'],
  ],
  args: [OPERATION_ARGUMENT],
  async run(context, { args: [asked = ''] }) {
    const { output, call } = context
    const fromServer = async (): Promise<RunReport> => {
      const { name } = await findOperation(context, asked, { orLast: true })
      return await call('getOperationReport', { params: { name } })
    }
    await output.result(readKeptReport(context, asked) ?? (await fromServer()), (report) =>
      output.file(markdownReport(report)),
    )
  },
})
