/** Prints the problems that need a person's attention, at the top of `kobe status` and `kobe doctor`. */
import { type Attention, describeObjects, mostUrgentFirst } from '../../wording/describe-attention.ts'
import { clockTime, since } from './live/elapsed.ts'
import type { Output } from './output.ts'

const TONES = { error: 'bad', warning: 'busy', note: 'strong' } as const

export function printAttention(output: Output, entries: readonly Attention[] = []): void {
  const now = Date.now()
  for (const entry of mostUrgentFirst(entries)) {
    const { severity, title, reason, cause, advice, command } = entry
    output.wrap('', `${severity}: ${title}`, TONES[severity])
    output.wrap('  Cause    ', entry.cluster === undefined ? `${reason}: ${cause}` : cause)
    output.wrap('  Next     ', `${advice === undefined ? '' : `${advice}, then `}run \`${command}\``, 'strong')
    output.wrap('  Affects  ', describeObjects(entry))
    if (entry.since) output.wrap('  Since    ', `${clockTime(entry.since, now)} (${since(entry.since, now)} ago)`)
    output.line()
  }
}
