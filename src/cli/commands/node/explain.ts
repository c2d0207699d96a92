import { defineCommand } from '../../define-command.ts'
import { OPERATION_ARGUMENT } from '../../nodes/cluster-argument.ts'
import { findOperation } from '../../nodes/find-operation.ts'
import { printOperation } from '../../nodes/operation-table.ts'
import { reasonsShown } from '../../terminal/live/operation-view.ts'
import { printCauses, shownNotes } from '../../terminal/planner-notes.ts'

type Notes = ReturnType<typeof shownNotes>

const RECENT_NOTES = 10

/**
 * Returns the notes that are shown without `-o wide`: the current ones, all warnings and the latest steps.
 * `DrainPreview` notes are dropped, because they repeat the cause of a blocked drain in other words.
 */
const essential = (notes: Notes): Notes =>
  notes
    .filter(({ reason }) => reason !== 'DrainPreview')
    .filter(
      ({ at, level }, index, all) => at === undefined || level === 'Warning' || index >= all.length - RECENT_NOTES,
    )

export const explainOperationCommand = defineCommand({
  details: "Shows the operation's current state and the operator's reasons for its next step, wait or refusal.",
  examples: [
    ['kobe node explain prod-1', 'why the running operation makes no progress'],
    ['kobe node explain prod-1 -o wide', 'every note, with its reason code'],
  ],
  args: [OPERATION_ARGUMENT],
  async run(context, { args: [asked = ''] }) {
    const { output, format } = context
    const { name } = await findOperation(context, asked, { orLast: true })
    const explanation = await context.call('explainOperation', { params: { name } })
    await output.result(explanation, ({ operation, notes }) => {
      printOperation(context, operation)
      // Notes about single nodes are left out, because `printOperation` has shown them in its table.
      const others = shownNotes(notes, format === 'wide').filter(
        ({ about }) => !operation.nodes.some(({ name }) => name === about),
      )
      if (format === 'wide') printCauses(output, others, [])
      else printCauses(output, essential(others), reasonsShown(operation), ({ message }) => message)
    })
  },
})
