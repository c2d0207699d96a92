/** Runs the product's own command line with the file as it is now, and notes what its users get to see. */

import { formatDuration } from '../../../src/api/duration.ts'
import {
  errorOf,
  eventOf,
  hasExited,
  type LineProcess,
  NOTIFY,
  printedLine,
  startLine,
  valuesOfFlag,
} from '../../support/harness/virtual-cli.ts'
import type { VirtualRun } from '../../support/harness/virtual-run.ts'
import { HOUR_MS, NODE_TIMEOUT_MS, WINDOW_MS } from './campaign.ts'
import type { Line } from './chronicle.ts'
import { actOnAgenda, type Life } from './life.ts'
import { nodeOf, openHarms, runCommand } from './machines.ts'

export const OPENS_MS = 3 * HOUR_MS

function writeFiles({ fleet, story, script, waves }: Life): void {
  const { periodMs, maxFailed, edits, usesRoundStart, flaw } = story.campaign
  const words = [
    ...(edits === 'argument' ? [`v${script}`] : []),
    ...(usesRoundStart ? ['--snapshot={round-start}'] : []),
  ]
  const file = {
    ...{ change: 'patch', command: ['sh', 'patch.sh', '{node}', ...words], notify: NOTIFY },
    ...{ soak: '5s', settleTime: '0s', nodeTimeout: formatDuration(NODE_TIMEOUT_MS), maxFailed },
    ...(periodMs && { scheduled: true, olderThan: formatDuration(periodMs) }),
    ...(flaw?.kind === 'failsCheck' && { healthyIf: 'true' }),
    waves: waves.map(({ bakeMs, needsApproval, ...wave }) => ({
      ...wave,
      bakeTime: formatDuration(bakeMs),
      approval: needsApproval,
    })),
  }
  fleet.write('change.yaml', JSON.stringify(file))
  fleet.write('patch.sh', edits === 'content' ? `text ${script}` : 'text')
}

function runOf(life: Life, line: Line, context: string): VirtualRun {
  const { story, fleet } = life
  return {
    post(receiver, body) {
      if (receiver === 'heartbeat') line.hasCalledHeartbeat = true
      else if (receiver === 'slack') line.chat.push(body.text)
      else if (receiver === 'pagerduty') line.pages.push(body)
      else line.messages.push(body)
      if (receiver === 'webhook') line.text += ` ${body.message} ${body.remedy ?? ''}`
      return 200
    },
    answer: async () => Number(openHarms(life).some(({ cause }) => cause.machine.context === context)),
    command(node, call) {
      const machine = story.machines.findLast((one) => one.context === context && one.node === node)!
      const roundStart = story.campaign.usesRoundStart ? call.roundStart : undefined
      return runCommand(life, { machine, script: line.script, roundStart, at: fleet.clock.now(), line })
    },
  }
}

/** A person who works by day opens a window of their own, beside the one that the line has. */
function windowFrom(at: number): string[] {
  const [from, to] = [at, at + WINDOW_MS].map((ms) => new Date(ms).toISOString().slice(11, 16))
  return ['--window', `${from}-${to} UTC`]
}

type Asked = Partial<Pick<Line, 'verb' | 'only'>> & { readonly pasted?: readonly string[] }

function wordsOf({ fleet, isEdited }: Life, { verb = 'maintain', only, pasted }: Asked): string[] {
  const byDay = windowFrom(fleet.clock.now())
  if (pasted) return [...pasted, ...(pasted[2] === 'approve' ? ['--yes', '-o', 'json'] : byDay)]
  const own = {
    maintain: [...(only ? byDay : windowFrom(OPENS_MS)), ...(isEdited ? ['--retry-changed'] : [])],
    abort: ['--abort'],
    approve: [],
  }
  return [
    ...['kobe', 'node', verb === 'approve' ? verb : 'maintain', '--file', 'change.yaml', '--yes', '-o', 'json'],
    ...(only ? ['--context', only] : []),
    ...own[verb],
  ]
}

export async function start(life: Life, asked: Asked = {}): Promise<Line> {
  const { story, fleet, script, waves } = life
  const words = wordsOf(life, asked)
  const line: Line = {
    verb: words[2] === 'approve' ? 'approve' : words.includes('--abort') ? 'abort' : 'maintain',
    ...{ words, only: valuesOfFlag(words, '--context')[0], retry: valuesOfFlag(words, '--retry') },
    ...{ isPasted: asked.pasted !== undefined, script, waves, from: fleet.clock.now(), to: Infinity, end: 'Killed' },
    ...{ error: '', text: '', messages: [], chat: [], pages: [], hasCalledHeartbeat: false, cordoned: [] },
  }
  writeFiles(life)
  story.lines.push(line)
  life.running.set(line, await startLine(fleet, words, (context) => runOf(life, line, context)))
  return line
}

function endOf({ verb }: Line, process: LineProcess): string {
  const { exitCode, stdout, stderr } = process
  if (exitCode === undefined) return stderr.includes(HANGS) ? 'Crashed' : 'Killed'
  const { verdict = 'Crashed', round } = eventOf(process, 'round') ?? {}
  if (verb === 'maintain') return exitCode === 2 ? 'Refused' : verdict
  // An abort also fails if one cluster does not answer, but it names the round that it has ended.
  if (verb === 'abort') return round === undefined ? 'Void' : 'Done'
  // Whoever accepts an edit of the waves has approved no script.
  return exitCode === 0 && !JSON.parse(stdout).weakenings ? 'Done' : 'Void'
}

const HANGS = 'it does not end'

function noteEnd(life: Life, line: Line, process: LineProcess): void {
  const { error, why, fix } = errorOf(process) ?? {}
  life.running.delete(line)
  line.to = life.fleet.clock.now()
  line.end = endOf(line, process)
  line.exitCode = process.exitCode
  line.printed = printedLine(process)
  line.error = [error, why, fix, line.end === 'Crashed' && process.stderr.slice(-800)].filter(Boolean).join('; ')
  line.text = [line.error, process.stderr, line.text].join(' ')
  line.cordoned = life.story.machines.filter((one) => one.goneAt === Infinity && nodeOf(life, one)?.spec.unschedulable)
}

/** Waits for all processes, also for one that a second person starts meanwhile. */
async function awaitLines(life: Life): Promise<void> {
  const { clock } = life.fleet
  while (life.running.size > 0) {
    await clock.advance(1_000)
    for (const [line, process] of life.running) {
      if (clock.now() > line.from + HOUR_MS) {
        process.stderr += HANGS
        process.life.abort()
      }
      if (hasExited(process)) noteEnd(life, line, process)
      // The command of a killed process goes on, and the pods of a drained node still have to start.
      if (process.life.signal.aborted) life.stirredAt = clock.now()
    }
    await actOnAgenda(life)
  }
}

export async function perform(life: Life, asked: Asked): Promise<void> {
  await start(life, asked)
  await awaitLines(life)
}
