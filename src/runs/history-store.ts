/** Stores the history of a cluster's runs in one ConfigMap of that cluster. */

import { brotliCompressSync, brotliDecompressSync, constants } from 'node:zlib'
import { CONFIG_MAPS, type ConfigMap } from '../api/builtin/core.ts'
import type { Node } from '../api/builtin/node.ts'
import { errorMessage } from '../base/error-message.ts'
import { type Account, accountOf } from '../core/maintain/end/account.ts'
import type { Ending } from '../core/maintain/end/ending.ts'
import { RunError } from '../core/maintain/maintain-request.ts'
import { withRecalledReceipts } from '../core/maintain/receipts/forgotten-receipts.ts'
import {
  type History,
  type HistoryEntry,
  historyEntryOf,
  withEntry,
  withoutOldest,
} from '../core/maintain/receipts/history.ts'
import { mayHaveForgotten } from '../core/maintain/receipts/receipts.ts'
import { RUN_OBJECT, type RunRecord } from '../core/maintain/record/record.ts'
import type { KubeClient } from '../kube/client/client.ts'
import { isKubeError } from '../kube/errors.ts'
import { getIfPresent } from '../kube/get-if-present.ts'
import type { RunCluster } from './caller.ts'
import { listNodes } from './node-marks.ts'
import { GRANT_RIGHTS } from './require-rights.ts'
import { readRun, recordOfChange } from './run-store.ts'
import type { Session } from './session.ts'

/** @internal */
export const HISTORY_OBJECT = { namespace: RUN_OBJECT.namespace, name: `${RUN_OBJECT.name}-history` }
const KEY = 'history.v1.json.br'
/** The limit of the text in base64. It leaves room for the object's metadata within 512 KiB. */
const MAX_PACKED_BYTES = 508 * 1024
const MAX_JSON_BYTES = 64 << 20
const MAX_ATTEMPTS = 5

/**
 * Every night repeats the names of the nodes. Unlike gzip, Brotli looks back far enough to find them in a large cluster.
 * @internal
 */
export function packHistory(history: History): Record<string, string> {
  const json = JSON.stringify(history)
  const packed = brotliCompressSync(json, { params: { [constants.BROTLI_PARAM_QUALITY]: 5 } }).toString('base64')
  const fits = packed.length <= MAX_PACKED_BYTES && json.length <= MAX_JSON_BYTES / 4
  return fits ? { [KEY]: packed } : packHistory(withoutOldest(history))
}

function unpack({ binaryData }: ConfigMap): History {
  try {
    const packed = Buffer.from(binaryData?.[KEY] ?? '', 'base64')
    return JSON.parse(brotliDecompressSync(packed, { maxOutputLength: MAX_JSON_BYTES }).toString())
  } catch (error) {
    const { namespace, name } = HISTORY_OBJECT
    throw new RunError('Failed', `the ConfigMap ${namespace}/${name} cannot be read`, {
      why: `it was edited, or is from another version of Kobe: ${errorMessage(error)}`,
      fix: 'restore it from a backup, or delete it to begin a new history',
    })
  }
}

/** @throws KubeError if the request fails, and RunError if the history is damaged */
export async function readHistory(client: KubeClient): Promise<History | undefined> {
  const object = await getIfPresent(client, CONFIG_MAPS, HISTORY_OBJECT)
  return object && unpack(object)
}

/**
 * Lists the nodes, each with its receipt for the change even if it has dropped that for room. `warn` is told if the history
 * would be needed for that, and cannot be read.
 * @throws KubeError if a request fails, unless only the right to read the history is missing
 */
export async function listNodesFor(client: KubeClient, change: string, warn?: (text: string) => void): Promise<Node[]> {
  const nodes = await listNodes(client)
  if (!nodes.some((node) => mayHaveForgotten(node, change))) return nodes
  const history = await readHistory(client).catch((error: unknown) => {
    if (!isKubeError(error, 'Forbidden') && !(error instanceof RunError)) throw error
    warn?.(
      `warning: a node may have forgotten that it has had ${change}, and the history cannot tell: ${error.message}`,
    )
  })
  return history ? withRecalledReceipts(nodes, history, change) : nodes
}

/**
 * Writes what `next` returns, unless that is undefined.
 * @throws KubeError if a request keeps failing, and RunError if the history is damaged
 */
export async function updateHistory(
  client: KubeClient,
  next: (history: History | undefined) => History | undefined,
  attempts = MAX_ATTEMPTS,
): Promise<void> {
  try {
    const object = await getIfPresent(client, CONFIG_MAPS, HISTORY_OBJECT)
    const history = next(object && unpack(object))
    if (history === undefined) return
    await client[object ? 'replace' : 'create'](CONFIG_MAPS, {
      metadata: object?.metadata ?? HISTORY_OBJECT,
      binaryData: packHistory(history),
    })
  } catch (error) {
    if (attempts <= 1 || !isKubeError(error) || isKubeError(error, 'Forbidden')) throw error
    await updateHistory(client, next, attempts - 1)
  }
}

/** @internal */
export const addToHistory = (client: KubeClient, entry: HistoryEntry): Promise<void> =>
  updateHistory(client, (history) => withEntry(history, entry))

/** Adds the run to the history, or else returns why not. That is only a warning, because the roles of an earlier release lack the right. */
export async function keepHistory(
  { cluster, caller }: Session,
  record: RunRecord,
  account: Account,
  verdict: HistoryEntry['verdict'],
): Promise<string | undefined> {
  if (record.options.drill) return undefined
  try {
    await addToHistory(cluster.client, historyEntryOf(record, account, verdict, cluster.clock.now()))
    return undefined
  } catch (error) {
    if (!isKubeError(error) && !(error instanceof RunError)) throw error
    const fix = error instanceof RunError ? error.advice.fix : isKubeError(error, 'Forbidden') && GRANT_RIGHTS
    const problem = [error.message, fix].filter(Boolean).join('; ')
    caller.say('Warning', `warning: the history lacks ${record.id}: ${problem}`)
    return problem
  }
}

/** Adds the run to the history, and returns the ending to publish. Nobody reads a schedule's terminal, so its message has the warning too. */
export async function keepEnding(session: Session, record: RunRecord, account: Account, end: Ending): Promise<Ending> {
  const problem = await keepHistory(session, record, account, end.verdict)
  return problem === undefined ? end : { ...end, message: `${end.message}. The history lacks this run: ${problem}` }
}

/** Lists the nodes, and takes the account of the change's unfinished run, if it has one. That may be waiting for another. */
export async function readChange(
  { client, clock }: Pick<RunCluster, 'client' | 'clock'>,
  change: string,
  isWorking: () => boolean | Promise<boolean>,
  warn?: (text: string) => void,
): Promise<{ nodes: Node[]; now: number; record: RunRecord | undefined; account: Account | undefined }> {
  const nodes = await listNodesFor(client, change, warn)
  const stored = await readRun(client, nodes)
  const record = recordOfChange(stored, change)
  const isAlive = record !== undefined && record === stored?.record && (await isWorking())
  const now = clock.now()
  return { nodes, now, record, account: record && accountOf(record, { nodes, now, isAlive }) }
}
