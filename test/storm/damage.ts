/**
 * Tests truncated, zeroed and bit-flipped storage files. The server may refuse to start, or set objects aside by name. It must not hang,
 * crash, serve data that nobody wrote, or report a stored object as missing. A damaged write-ahead log may lose its tail.
 */
import { cpSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import type { Pki } from '../../src/embedded-kubernetes/control-plane/index.ts'
import { seededRandom } from '../support/fixtures/seeded-random.ts'
import { type Reply, StormClient } from './client.ts'
import { CONFIG_MAPS, configMap, times } from './heavy-objects.ts'
import type { Outcome, Surroundings } from './part.ts'
import { ServerProcess } from './server.ts'

const USUAL_ROUNDS = 120
const NAMES = times(40, (index) => `item-${index}`)
const SECTOR = 512
const FILE = 'damage.db'

const HARMS: Readonly<Record<string, (bytes: Buffer, at: number) => Buffer>> = {
  flipped: (bytes, at) => bytes.fill(bytes.readUInt8(at) ^ (1 << (at % 8)), at, at + 1),
  zeroed: (bytes, at) => bytes.fill(0, at - (at % SECTOR), Math.min(bytes.length, at - (at % SECTOR) + SECTOR)),
  cut: (bytes, at) => bytes.subarray(0, at),
}
/** The database as a clean stop leaves it, and the log as a kill leaves it. */
const TARGETS = [
  { copy: 'stopped', file: FILE },
  { copy: 'killed', file: `${FILE}-wal` },
]
const CASES = TARGETS.flatMap((target) => Object.entries(HARMS).map(([how, harm]) => ({ ...target, how, harm })))

type Verdict =
  'unharmed' | 'with objects set aside' | 'rolled back to an earlier commit' | 'refused' | { readonly wrong: string }

interface Subject {
  readonly server: ServerProcess
  readonly pki: Pki
  readonly folder: string
}

export async function damage({ seed, pki, folder, rounds = USUAL_ROUNDS }: Surroundings): Promise<Outcome> {
  const random = seededRandom(seed)
  const server = new ServerProcess()
  const counts = new Map<string, number>()
  const wrong: string[] = []
  const work = join(folder, 'work')
  try {
    const written = await writeOriginals({ server, pki, folder })
    for (const { copy, file, how, harm } of times(rounds, () => CASES)
      .flat()
      .slice(0, rounds)) {
      cpSync(join(folder, copy), work, { recursive: true })
      const bytes = readFileSync(join(work, file))
      const at = Math.floor(random() * bytes.length)
      writeFileSync(join(work, file), harm(bytes, at))
      const verdict = await examine({ server, pki, folder: work }, (replies) => judge(written, replies, file !== FILE))
      if (typeof verdict === 'string') counts.set(verdict, (counts.get(verdict) ?? 0) + 1)
      else wrong.push(`${file} ${how} at byte ${at}: ${verdict.wrong}`)
      rmSync(work, { recursive: true })
    }
    const outcomes = [...counts].map(([verdict, count]) => `${count} ${verdict}`).join(', ')
    return {
      summary: `${rounds} cut, zeroed and flipped files: ${outcomes}, ${wrong.length} served wrong`,
      wrong,
      peakMiB: server.memory().peak,
    }
  } finally {
    await server.kill()
  }
}

async function writeOriginals({ server, pki, folder }: Subject): Promise<string[]> {
  mkdirSync(join(folder, 'stopped'))
  const url = await server.start({ pki, storage: { type: 'sqlite', path: join(folder, 'stopped', FILE) } })
  const client = new StormClient(url, pki.caCert)
  const written: string[] = []
  for (const [index, name] of NAMES.entries()) {
    // The larger ones need overflow pages.
    const body = JSON.stringify(configMap(name, { data: { text: name.repeat(index ** 2) } }))
    written.push(await client.require('POST', CONFIG_MAPS, { body }))
  }
  cpSync(join(folder, 'stopped'), join(folder, 'killed'), { recursive: true })
  await client.close()
  await server.close()
  return written
}

async function examine({ server, pki, folder }: Subject, verdictOf: (replies: Reply[]) => Verdict): Promise<Verdict> {
  const path = join(folder, FILE)
  const before = readFileSync(path)
  const opening = await server.open({ pki, storage: { type: 'sqlite', path, mustExist: true } })
  if ('refused' in opening) {
    if (!opening.refused.includes(path)) return { wrong: `no start, and the file is not named: ${opening.refused}` }
    return before.equals(readFileSync(path)) ? 'refused' : { wrong: 'the file was refused, but changed' }
  }
  const client = new StormClient(opening.url, pki.caCert)
  const replies = await Promise.all(NAMES.map((name) => client.send('GET', `${CONFIG_MAPS}/${name}`)))
  const { status } = await client.send('POST', CONFIG_MAPS, { body: JSON.stringify(configMap('afterwards')) })
  await client.close()
  await server.close()
  return status === 201 ? verdictOf(replies) : { wrong: `a write afterwards was answered ${status}` }
}

/** `written` and `replies` are in the order of the writes. */
export function judge(written: readonly string[], replies: readonly Reply[], mayLoseTail: boolean): Verdict {
  const kept = mayLoseTail ? replies.slice(0, replies.findLastIndex(({ status }) => status !== 404) + 1) : replies
  const isSetAside = ({ status, text }: Reply) => status === 500 && text.includes('is damaged in the storage')
  const bad = kept.find(
    (reply, index) => !isSetAside(reply) && !isDeepStrictEqual(reply, { status: 200, text: written[index] }),
  )
  if (bad !== undefined) return { wrong: `answered ${bad.status} ${bad.text.slice(0, 160)}` }
  if (kept.some(isSetAside)) return 'with objects set aside'
  return kept.length < replies.length ? 'rolled back to an earlier commit' : 'unharmed'
}
