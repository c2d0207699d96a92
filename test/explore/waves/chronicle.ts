/** What has really happened in a campaign, and what its users have been told. Kobe reads none of it. */

import type { Campaign } from './campaign.ts'

/** A node that is rebuilt under its old name is another machine. */
export interface Machine {
  readonly context: string
  readonly node: string
  readonly joinedAt: number
  /** When it was deleted, or when an autoscaler tainted it. */
  goneAt: number
  /** When it was started again after a death. */
  readonly boots: number[]
}

export interface Call {
  readonly machine: Machine
  /** Each edit has a new number, and a script that is put back has its old one. */
  readonly script: number
  readonly roundStart: string | undefined
  readonly at: number
  readonly line: Line
  endedAt?: number
  hasSucceeded?: boolean
  /** When a pod first became Ready on the node afterwards. */
  provenAt?: number
}

export interface Harm {
  readonly kind: 'node' | 'pods' | 'check'
  readonly cause: Call
  readonly from: number
  to: number
  /** `moved` says that the failing pods have left the node. */
  end?: 'healed' | 'repaired' | 'deleted' | 'rebuilt' | 'moved'
}

export interface Span {
  readonly kind: 'frozen' | 'silent' | 'flapping' | 'unattended'
  readonly context: string
  readonly from: number
  to: number
}

/** One process of Kobe. */
export interface Line {
  readonly verb: 'maintain' | 'abort' | 'approve'
  readonly only: string | undefined
  readonly retry: readonly string[]
  readonly words: readonly string[]
  /** Whether a person has copied it from the output or the message of an earlier line. */
  readonly isPasted: boolean
  /** The file, as it was when the process began. */
  readonly script: number
  readonly waves: Campaign['waves']
  readonly from: number
  to: number
  /** Its verdict, `Killed` or `Crashed`. An abort or an approval is `Done` or `Void`. */
  end: string
  /** Its error with the advice, and all that it has printed or sent. */
  error: string
  text: string
  exitCode?: number | undefined
  /** The first command line of its advice. */
  printed?: string[] | undefined
  /** What the webhook, Slack and PagerDuty have got. */
  readonly messages: { event: string; message: string; reason: string; operation: { type: string } }[]
  readonly chat: string[]
  readonly pages: { event_action: string; dedup_key: string }[]
  hasCalledHeartbeat: boolean
  /** The nodes that are cordoned when it has ended. */
  cordoned: readonly Machine[]
}

export interface Chronicle {
  readonly machines: Machine[]
  readonly calls: Call[]
  /** When Kobe has cordoned a node in order to change it. */
  readonly cordons: { machine: Machine; at: number }[]
  readonly harms: Harm[]
  readonly spans: Span[]
  readonly lines: Line[]
  /** When somebody has edited the file or a script. */
  readonly edits: { at: number; script: number; isBad: boolean }[]
}

export interface Story extends Chronicle {
  readonly campaign: Campaign
}

export const nameOf = ({ context, node }: Machine): string => `${context}/${node}`

export const isWhole = ({ verb, only }: Line): boolean => verb === 'maintain' && only === undefined

export const overlaps = (one: { from: number; to: number }, from: number, to: number): boolean =>
  one.from <= to && from <= one.to

export const isSilent = ({ spans }: Chronicle, context: string, from: number, to: number): boolean =>
  spans.some((one) => one.kind === 'silent' && one.context === context && overlaps(one, from, to))

export const successesOf = ({ calls }: Chronicle, before: number): Call[] =>
  calls.filter(({ hasSucceeded, endedAt }) => hasSucceeded && endedAt! <= before)

/** Returns true if a person has lifted a rejection of the script between these times. */
export const isLifted = ({ lines }: Chronicle, script: number, from: number, to: number): boolean =>
  lines.some(
    (one) =>
      one.verb === 'approve' && !one.only && one.end === 'Done' && one.script === script && overlaps(one, from, to),
  )

export const isAbort = ({ verb, end }: Line): boolean => verb === 'abort' && end === 'Done'

function startAfter({ lines }: Chronicle, at: number, endsRound: (line: Line) => boolean): number {
  const ended = lines.findLast((one) => one.to < at && endsRound(one))?.to ?? Number.NEGATIVE_INFINITY
  return Math.min(at, lines.find((one) => one.to > ended && one.verb === 'maintain')?.from ?? at)
}

const hasEndedRound = (line: Line): boolean => (isWhole(line) && line.end === 'Succeeded') || isAbort(line)

/**
 * The judge does not read Kobe's marks, so it knows only between which times the round that is open at `at` has begun.
 * This is the earliest, and `latestStart` is the other.
 */
export const earliestStart = (chronicle: Chronicle, at: number): number => startAfter(chronicle, at, hasEndedRound)

const mayHaveEndedRound = (line: Line): boolean =>
  hasEndedRound(line) || ['Succeeded', 'Blocked', 'Killed'].includes(line.end) || /lack the change/.test(line.error)

/** A night that ends an old round begins the next one itself. */
export function latestStart(chronicle: Chronicle, at: number): number {
  const renewal = chronicle.lines.findLast((one) => one.from <= at && one.text.includes('ends round'))
  return Math.max(renewal?.from ?? 0, startAfter(chronicle, at, mayHaveEndedRound))
}

/** Returns since when the machine needs the script, by its last success before `at`. */
export function dueSince(story: Story, machine: Machine, script: number, at: number): number {
  const { periodMs } = story.campaign
  const last = successesOf(story, at).findLast((one) => one.machine === machine)
  if (last === undefined) return machine.joinedAt
  if (periodMs !== undefined) return last.endedAt! + periodMs
  return last.script === script ? Number.POSITIVE_INFINITY : last.endedAt!
}
