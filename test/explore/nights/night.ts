/** What has really happened in one night, beside what each channel has said. */

import type { HistoryEntry } from '../../../src/core/maintain/receipts/history.ts'
import type { Stored } from '../clusters/api-server.ts'
import type { Fault } from './month.ts'

export const WINDOW_MS = 120_000
export const COMMAND_MS = 40_000

export interface Night {
  readonly opens: number
  /** The nodes whose machine has had no patch within the period, when the window opens. */
  readonly due: readonly string[]
  /** `content` is the text of the script when the command began. */
  readonly commands: { node: string; at: number; isBad: boolean; content: string; hasSucceeded?: boolean }[]
  /** The text of the script when the process began. */
  content?: string
  /** When Kobe has cordoned a node that it had not changed tonight. */
  readonly drains: { node: string; at: number }[]
  /** The bodies that the receivers have accepted. */
  readonly messages: { channel: string; body: Stored }[]
  /** The faults that lasted during the night. A bad script lasts until it is corrected. */
  faults: readonly Fault['kind'][]
  /** Whether a person has pasted the line that the last night has printed, in place of the schedule's. */
  isPasted: boolean
  /** Set if a person has removed the causes afterwards. */
  isAnswered?: boolean
  words: readonly string[]
  endedAt: number
  /** What the process has printed, the event `result` if that is JSON, and the first command line of its advice. */
  output: string
  result?: Stored
  printed?: string[] | undefined
  /** The report, if the night has written one. */
  report?: Stored
  /** The nodes as `kobe node status` shows them afterwards, without and with `--change`. */
  statuses: readonly Stored[][]
  /** How the process has ended. `Ok` is the exit code 0. */
  exit: string
  /** The nodes that claim a success from this night, once it is over. */
  claimed: readonly string[]
  /** The nodes that are cordoned when the night is over, and the history at that time. */
  cordoned: readonly string[]
  history: readonly HistoryEntry[]
  /** What a person has done at the following noon. `lacking` are the machines that have not had the urgent change after that. */
  urgent?: { exit: string; lacking: readonly string[] }
}

export const bodiesOf = ({ messages }: Night, channel: string): Stored[] =>
  messages.flatMap((one) => (one.channel === channel ? one.body : []))

export const hasBeaten = (night: Night): boolean => bodiesOf(night, 'heartbeat').length > 0

export const hasPaged = (night: Night): boolean =>
  bodiesOf(night, 'pagerduty').some((body) => body.event_action === 'trigger')

/** Returns the last event that the webhook has got, unless that is the start. */
export const lastEventOf = (night: Night): Stored | undefined =>
  bodiesOf(night, 'webhook').findLast(({ event }) => event !== 'Started')
