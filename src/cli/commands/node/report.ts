import { defineCommand } from '../../define-command.ts'
import { OPERATION_ARGUMENT } from '../../nodes/cluster-argument.ts'
import { findOperation } from '../../nodes/find-operation.ts'
import { markdownReport } from '../../nodes/markdown-report.ts'

export const reportCommand = defineCommand({
  details: [
    'Prints Markdown: who asked for which change, the steps of each node, the waits with their reasons, and the gaps.',
    'With a cluster, it reports on the current or last operation. The exit code does not depend on how that ended.',
  ].join('\n'),
  examples: [
    ['kobe node report prod-1', 'the latest operation, for a change ticket'],
    ['kobe node report prod-1 -o json', 'the same for a program'],
  ],
  args: [OPERATION_ARGUMENT],
  async run(context, { args: [asked = ''] }) {
    const { output, call } = context
    const { name } = await findOperation(context, asked, { orLast: true })
    await output.result(await call('getOperationReport', { params: { name } }), (report) =>
      output.file(markdownReport(report)),
    )
  },
})
