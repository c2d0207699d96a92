/** Starts the product's own round with the file as it is now, and notes what its users get to see. */

import { formatDuration } from '../../../src/api/duration.ts'
import { hasEnded, type RoundProcess, startRound } from '../../support/harness/virtual-round.ts'
import type { VirtualRun } from '../../support/harness/virtual-run.ts'
import { HOUR_MS, NODE_TIMEOUT_MS, WINDOW_MS } from './campaign.ts'
import type { Line } from './chronicle.ts'
import { actOnAgenda, type Life } from './life.ts'
import { nodeOf, openHarms, runCommand } from './machines.ts'

export const OPENS_MS = 3 * HOUR_MS
const WINDOW = { start: '03:00', end: `03:0${WINDOW_MS / 60_000}` }
const CHECK = { name: 'probe', role: 'Service', command: ['probe'] } as const
const RECEIVERS = [
  { name: 'webhook', type: 'webhook', isHeartbeat: false },
  { name: 'heartbeat', type: 'webhook', isHeartbeat: true },
] as const

function runOf(life: Life, line: Line, context: string): VirtualRun {
  const { story, fleet } = life
  const { periodMs, maxFailed, edits, usesRoundStart, flaw } = story.campaign
  const { script } = line
  return {
    options: {
      ...{ change: 'patch', soak: '5s', nodeTimeout: formatDuration(NODE_TIMEOUT_MS), maxFailed },
      ...(periodMs ? { scheduled: true, olderThan: formatDuration(periodMs) } : { isAppliedOnce: true }),
    },
    script: edits === 'argument' ? `patch-${script}` : 'patch',
    content: edits === 'content' ? `text ${script}` : '',
    words: usesRoundStart ? ['--snapshot={round-start}'] : [],
    retry: line.retry,
    assumeDone: line.assumeDone,
    // A person who works on one cluster does so by day.
    windows: line.only ? [] : [WINDOW],
    receivers: RECEIVERS,
    post(receiver, { event, message, remedy = '' }) {
      if (receiver === 'heartbeat') line.hasCalledHeartbeat = true
      else line.messages.push({ event, message })
      line.text += ` ${message} ${remedy}`
      return 200
    },
    checks: flaw?.kind === 'failsCheck' ? [CHECK] : [],
    answer: async () => Number(openHarms(life).some(({ cause }) => cause.machine.context === context)),
    command(node, call) {
      const machine = story.machines.findLast((one) => one.context === context && one.node === node)!
      const roundStart = usesRoundStart ? call.roundStart : undefined
      return runCommand(life, { machine, script, roundStart, at: fleet.clock.now(), line })
    },
  }
}

export function start(life: Life, asked: Partial<Pick<Line, 'verb' | 'only' | 'retry' | 'assumeDone'>> = {}): Line {
  const { story, fleet, script, waves } = life
  const { verb = 'maintain', only, retry = [], assumeDone = [] } = asked
  const line: Line = {
    ...{ verb, only, retry, assumeDone, script, waves, from: fleet.clock.now(), to: Infinity, end: 'Killed' },
    ...{ error: '', text: '', messages: [], hasCalledHeartbeat: false, cordoned: [] },
  }
  const process = startRound(fleet, {
    ...{ waves, runIn: (context) => runOf(life, line, context), approves: verb === 'approve' },
    ...(only && { only, forMs: WINDOW_MS }),
    ...(verb === 'abort' && { mode: 'abort' }),
    ...(retry.length + assumeDone.length > 0 && { mode: 'resume' }),
    isEdited: life.isEdited && verb === 'maintain',
  })
  story.lines.push(line)
  life.running.set(line, process)
  return line
}

function endOf({ verb }: Line, { outcome, crash }: RoundProcess): string {
  if (outcome === undefined) return crash ? 'Crashed' : 'Killed'
  if (verb === 'maintain') return outcome.verdict ?? 'Crashed'
  // Whoever accepts an edit of the waves has approved no script.
  if (outcome.approved?.weakenings) return 'Void'
  // An abort also fails if one cluster does not answer, but it names the round that it has ended.
  return (verb === 'abort' ? outcome.round !== undefined : outcome.error === undefined) ? 'Done' : 'Void'
}

function noteEnd(life: Life, line: Line, process: RoundProcess): void {
  const { error, failedIn } = process.outcome ?? {}
  const { why, fix, retries = [] } = error?.advice ?? {}
  life.running.delete(line)
  line.to = life.fleet.clock.now()
  line.end = endOf(line, process)
  line.error = [error?.message, why, fix, ...retries, failedIn && `(--context ${failedIn})`, process.crash]
    .filter(Boolean)
    .join('; ')
  line.text = [line.error, ...process.said, line.text].join(' ')
  line.cordoned = life.story.machines.filter((one) => one.goneAt === Infinity && nodeOf(life, one)?.spec.unschedulable)
}

/** Waits for all processes, also for one that a second person starts meanwhile. */
async function awaitLines(life: Life): Promise<void> {
  const { clock } = life.fleet
  while (life.running.size > 0) {
    await clock.advance(1_000)
    for (const [line, process] of life.running) {
      if (clock.now() > line.from + HOUR_MS) {
        process.crash = `it does not end: ${process.said.at(-1)}`
        process.life.abort()
      }
      if (hasEnded(process)) noteEnd(life, line, process)
      // The command of a killed process goes on, and the pods of a drained node still have to start.
      if (process.life.signal.aborted) life.stirredAt = clock.now()
    }
    await actOnAgenda(life)
  }
}

export async function perform(life: Life, asked: Parameters<typeof start>[1]): Promise<void> {
  start(life, asked)
  await awaitLines(life)
}
