/** Servers up to 0.4 say some things only in their sentences. These functions read the field, and fall back on the sentence. */
import type { OperationNodeView, OperationView } from './operation-view.ts'

type HoldKind = NonNullable<OperationView['hold']>['kind']

const PREFIXES: readonly (readonly [string, HoldKind])[] = [
  ['paused', 'Paused'],
  ['frozen', 'Frozen'],
  ['waiting:', 'Waiting'],
  ['waiting for long jobs', 'WaitingForJobs'],
]

export const holdKind = ({ hold, message }: Partial<OperationView> = {}): HoldKind | undefined =>
  hold?.kind ?? PREFIXES.find(([prefix]) => message?.startsWith(prefix))?.[1]

/** Whether the message of an ended operation says more than its count of nodes. */
export const hasRemarks = ({ result, message = '' }: OperationView): boolean =>
  result === undefined ? message.includes('. ') : message !== result.summary

/** Returns what a node waits for, without the node's name. */
export function waitText({ name, waitingFor = '' }: OperationNodeView): string {
  const prefix = `node ${name}: `
  return waitingFor.startsWith(prefix) ? waitingFor.slice(prefix.length) : waitingFor
}

export const shortWaitText = (node: OperationNodeView): string =>
  node.summary ?? waitText(node).replace(/(?<=still to go) after .*/s, '')
