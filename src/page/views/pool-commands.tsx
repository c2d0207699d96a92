/** The Undo, Pause and Resume buttons of a pool, with their dialogs. */
import type { Answer } from '../../client/operations.ts'
import type { Item } from '../live.ts'
import { Action } from '../parts/dialog.tsx'
import { Notice } from '../parts/layout.tsx'
import { PreviewDialog } from '../parts/preview-dialog.tsx'
import { Sentence } from '../parts/prose.tsx'
import { sentence } from '../sentence.ts'
import { call } from '../session.ts'

const COMMANDS = {
  undo: { label: 'Undo', subject: 'the last upgrade of', preview: 'previewPoolUndo' },
  pause: { label: 'Pause', subject: 'the upgrades of', preview: 'previewPoolPause' },
  resume: { label: 'Resume', subject: 'the upgrades of', preview: 'previewPoolResume' },
} as const
type Verb = keyof typeof COMMANDS

/** Where a pool is shown: in the list of pools, or on its own page. */
export type PoolPlace = 'list' | 'pool'

/** Returns the commands that the user may run on a pool. The list of pools has only Resume, and Undo for a broken pool. */
function buttonsOf(pool: Item<'pools'>, view: PoolPlace): Verb[] {
  const isBroken = (pool.failedUpgrade ?? pool.stalled) !== undefined
  const recovers: Record<Verb, boolean> = { undo: isBroken, pause: false, resume: true }
  return pool.may.filter((verb) => verb !== 'lease').filter((verb) => view === 'pool' || recovers[verb])
}

/** Replaces the commands in a message with the buttons that the user has for them. A command with options has no button. */
export const namingButtons = (message: string, pool: Item<'pools'>, view: PoolPlace): string =>
  buttonsOf(pool, view).reduce(
    (text, verb) => text.replaceAll(`\`kobe pool ${verb} ${pool.name}\``, `the ${COMMANDS[verb].label} button`),
    message,
  )

/** Does the same for an entry of the attention list, which stands above the list of pools. */
export function entryWithButtons(entry: Item<'attention'>, pools: readonly Item<'pools'>[] = []) {
  const pool = pools.find(({ name }) => name === entry.pool)
  if (pool === undefined) return entry
  const verb = buttonsOf(pool, 'list').find((one) => entry.command === `kobe pool ${one} ${pool.name}`)
  return { ...entry, cause: namingButtons(entry.cause, pool, 'list'), button: verb && COMMANDS[verb].label }
}

export function PoolCommands({ pool, view }: { pool: Item<'pools'>; view: PoolPlace }) {
  const verbs = buttonsOf(pool, view)
  return (
    <>
      {verbs.map((verb) => (
        <Action key={verb} label={COMMANDS[verb].label} dialog={<CommandDialog name={pool.name} verb={verb} />} />
      ))}
    </>
  )
}

function CommandDialog({ name, verb }: { name: string; verb: Verb }) {
  const { label, subject, preview } = COMMANDS[verb]
  const params = { name }
  const onConfirm = async ({ digest }: Answer<'previewPoolUndo'>) => {
    const input = { params, query: { planDigest: digest } }
    const { message } = await (verb === 'undo' ? call('undoPool', { ...input, body: {} }) : call(`${verb}Pool`, input))
    return sentence(message)
  }
  return (
    <PreviewDialog
      title={`${label} ${subject} ${name}?`}
      confirm={label}
      read={() => call(preview, { params })}
      onConfirm={onConfirm}
    >
      {({ message, effects, warnings }) => (
        <>
          <div>
            <h3>If you confirm</h3>
            <ul class="effects">
              {[message, ...effects].map((effect) => (
                <li key={effect}>
                  <Sentence text={effect} />
                </li>
              ))}
            </ul>
          </div>
          {warnings.map((warning) => (
            <Notice key={warning} tone="warn">
              <Sentence text={warning} />
            </Notice>
          ))}
        </>
      )}
    </PreviewDialog>
  )
}
