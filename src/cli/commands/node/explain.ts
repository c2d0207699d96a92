import { defineCommand } from '../../define-command.ts'
import { OPERATION_ARGUMENT } from '../../nodes/cluster-argument.ts'
import { findOperation } from '../../nodes/find-operation.ts'
import { printOperation } from '../../nodes/operation-table.ts'
import { printNotes } from '../../planner-notes.ts'

export const explainOperationCommand = defineCommand({
  details: "Shows the operation's current state and the operator's reasons for its next step, wait or refusal.",
  examples: [
    ['kobe node explain prod-1', 'why the running operation makes no progress'],
    ['kobe node explain prod-1 -o wide', 'include debug notes'],
  ],
  args: [OPERATION_ARGUMENT],
  async run(context, { args: [asked = ''] }) {
    const { output, format } = context
    const { name } = await findOperation(context, asked, { orLast: true })
    const explanation = await context.call('explainOperation', { params: { name } })
    await output.result(explanation, ({ operation, notes }) => {
      printOperation(context, operation)
      printNotes(output, notes, format === 'wide')
    })
  },
})
