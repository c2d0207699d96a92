/**
 * Saves an embedded cluster to a file, and loads such a file into a leased cluster.
 * The first line of the file has the format's version, and the length and SHA-256 of the rest, so that a damaged file
 * is refused before a cluster is leased for it. The rest is the cluster's own export of its objects.
 */

import { hash } from 'node:crypto'
import { createReadStream } from 'node:fs'
import { buffer } from 'node:stream/consumers'
import { CONTENT_PATH, MAX_CONTENT_BYTES, OVER_THE_LIMIT } from '../base/cluster-file.ts'
import { errorMessage } from '../base/error-message.ts'
import { isRecord } from '../base/is-record.ts'
import { parseJson } from '../base/parse-json.ts'
import { jsonExcess } from '../base/structure-limits.ts'
import { KobeError } from './errors.ts'
import { accessOf } from './keep-alive.ts'
import { targetOf } from './probe-cluster.ts'
import { type ApiResponse, exchange, exchangeStream } from './transport.ts'

const VERSION = 1
const MAGIC = 'kobe-cluster'
const MAX_HEAD_BYTES = 128
const SAVE_AGAIN = 'make a new one with `kobe save`'

export interface ClusterFile {
  readonly path: string
  readonly content: Buffer
  /** The hash of the pool template that the saved cluster was built from. Files saved by earlier releases lack it. */
  readonly specHash: string | undefined
}

interface Lease {
  readonly id: string
  readonly kubeconfig: string
}

/**
 * Reads a file written by `kobe save` and verifies its checksum.
 * @throws KobeError with the code `config` if the file is unreadable or invalid. The error quotes none of the saved
 * objects.
 */
export async function readClusterFile(path: string): Promise<ClusterFile> {
  const refusal = (why: string, fix = SAVE_AGAIN) => new KobeError('config', `${path} cannot be opened`, { why, fix })
  const bytes = await buffer(
    createReadStream(path, { end: MAX_HEAD_BYTES + MAX_CONTENT_BYTES, highWaterMark: 1 << 20 }),
  ).catch((error: unknown) => {
    throw refusal(errorMessage(error), 'check the path and its permissions')
  })
  const [head = ''] = bytes.toString('latin1', 0, MAX_HEAD_BYTES).split('\n')
  const [magic, version, length, digest] = head.split(' ')
  const content = bytes.subarray(head.length + 1)
  if (magic !== MAGIC)
    throw refusal('it is not a file of `kobe save`', 'check the path, and unpack the file if it is compressed')
  if (Number(version) > VERSION)
    throw refusal(`it has format ${Number(version)}, and this Kobe reads format ${VERSION}`, 'upgrade Kobe')
  if (content.length > MAX_CONTENT_BYTES) throw refusal(`it is ${OVER_THE_LIMIT}`)
  if (digest === undefined || content.length < Number(length)) throw refusal('it is cut off')
  if (head !== headOf(content)) throw refusal('it was changed after it was saved, for example in its line ends')
  const { specHash } = splitTrailer(content).trailer
  return { path, content, specHash: typeof specHash === 'string' ? specHash : undefined }
}

/**
 * Splits a cluster's export into its rows and its last line, the trailer, which is a JSON object. A cluster that loads
 * the export ignores unknown fields in the trailer.
 */
function splitTrailer(content: Buffer) {
  const rows = content.subarray(0, content.lastIndexOf('\n') + 1)
  const text = content.toString('utf8', rows.length)
  // A trailer above the limits is not parsed. The cluster that loads the file refuses it.
  const trailer = jsonExcess(text) === undefined ? parseJson(text) : undefined
  return { rows, trailer: isRecord(trailer) ? trailer : {} }
}

const headOf = (content: Buffer): string => `${MAGIC} ${VERSION} ${content.length} ${hash('sha256', content)}`

/**
 * Downloads all objects of the lease's cluster, and returns the bytes to write to a file.
 * @throws KobeError if the cluster is unreachable or cannot be saved.
 */
export async function saveCluster(
  lease: Lease & Partial<Pick<ClusterFile, 'specHash'>>,
  signal: AbortSignal,
): Promise<Buffer> {
  const parts: Buffer[] = []
  const request = { method: 'GET', path: CONTENT_PATH, signal }
  const answer = await exchangeStream(targetOf(accessOf(lease)), request, (text) => parts.push(Buffer.from(text)))
  requireSuccess(answer, `${lease.id} cannot be saved`, 'delete or correct what is in the way, and try again')
  const { rows, trailer } = splitTrailer(Buffer.concat(parts))
  const content = Buffer.concat([rows, Buffer.from(JSON.stringify({ ...trailer, specHash: lease.specHash }))])
  return Buffer.concat([Buffer.from(`${headOf(content)}\n`), content])
}

/**
 * Replaces all objects of the lease's cluster with those in the file.
 * @throws KobeError if the cluster is unreachable or refuses the file.
 */
export async function openClusterFile(
  { path, content }: ClusterFile,
  lease: Lease,
  signal: AbortSignal,
): Promise<void> {
  const cluster = targetOf(accessOf(lease))
  const common = { path: CONTENT_PATH, headers: { 'content-type': 'text/plain' }, signal }
  // HEAD comes first, so that the Secrets in the file are never sent to a cluster that cannot load it.
  for (const request of [{ method: 'HEAD' }, { method: 'PUT', body: content }])
    requireSuccess(
      await exchange(cluster, { ...common, ...request }),
      `${path} cannot be opened in ${lease.id}`,
      SAVE_AGAIN,
    )
}

function requireSuccess({ status, body }: ApiResponse, message: string, ifInvalid: string): void {
  if (status === 200) return
  if (status === 404)
    throw new KobeError('refused', message, {
      why: 'its cluster is not of the backend embedded, or runs containers',
      fix: 'lease a new cluster from an embedded pool with simulated pods',
    })
  const fixes: Record<number, string> = {
    400: ifInvalid,
    413: 'raise the limit on request bodies of the proxy in front of Kobe',
    422: ifInvalid,
  }
  const why = isRecord(body) ? String(body['message']) : `the answer has status ${status}`
  throw new KobeError('refused', message, { why, fix: fixes[status] ?? 'try again' })
}
