/**
 * Detects damage in SQLite's write-ahead log. The log is a header and a sequence of frames, each with one page and a
 * checksum that continues that of the previous frame. SQLite treats the first frame that does not match as the end of
 * the log. https://www.sqlite.org/fileformat2.html#walformat
 */
import { endianness } from 'node:os'
import { PAGE_BYTES } from './sqlite-file.ts'

const HEADER = { bytes: 32, saltAt: 16, checksumAt: 24 }
const FRAME = { bytes: 24 + PAGE_BYTES, commitAt: 4, saltAt: 8, checksumAt: 16, pageAt: 24 }
/**
 * A frame's salt counts the restarts of the log. If it is further behind the current salt than this, the frame is
 * considered damaged and not merely old.
 */
const MAX_RESTARTS = 1_000_000
/** SQLite computes the log's checksums in the byte order of the machine that created the log. */
const IS_LITTLE_ENDIAN = endianness() === 'LE'

type Pair = readonly [number, number]

interface Frame {
  /** The salt changes whenever SQLite restarts the log from the beginning, so it tells current frames from old ones. */
  readonly salt: Pair
  readonly isCommit: boolean
  readonly matchesChecksum: boolean
}

/**
 * Returns true if SQLite will drop an acknowledged write when it reads this log. A crash can tear only the last write,
 * which was not acknowledged, so this requires a dropped commit that is followed by an intact one.
 */
export function dropsCommits(log: Buffer): boolean {
  if (log.length < HEADER.bytes) return false
  const all = readFrames(log)
  const hasHeader = isHeaderIntact(log)
  const salt = hasHeader ? pairAt(log, HEADER.saltAt) : all.find((frame) => frame.matchesChecksum)?.salt
  if (salt === undefined) return false
  // The check stops at the first frame from before the log's last restart. A copy of a log that was being overwritten
  // can have new frames after old ones, although nothing is damaged.
  const firstOld = all.findIndex((frame) => isEarlier(frame.salt, salt))
  const frames = firstOld === -1 ? all : all.slice(0, firstOld)
  const isIntact = (frame: Frame): boolean => frame.matchesChecksum && isSame(frame.salt, salt)
  const firstDropped = hasHeader ? frames.findIndex((frame) => !isIntact(frame)) : 0
  if (firstDropped === -1) return false
  const droppedCommits = frames.slice(firstDropped).filter((frame) => frame.isCommit)
  return droppedCommits.slice(1).some(isIntact)
}

function isHeaderIntact(log: Buffer): boolean {
  const sum = checksum(log.subarray(0, HEADER.checksumAt), [0, 0])
  // A header of all zeros is rejected explicitly, because it would match its checksum.
  return log.readUInt32BE(0) !== 0 && isSame(sum, pairAt(log, HEADER.checksumAt))
}

/**
 * Parses the frames of a log. Each is checked against the checksum that is stored in the previous one, so that one
 * damaged frame does not make all later ones look damaged.
 */
function readFrames(log: Buffer): Frame[] {
  const frames: Frame[] = []
  let previous = pairAt(log, HEADER.checksumAt)
  for (let at = HEADER.bytes; at + FRAME.bytes <= log.length; at += FRAME.bytes) {
    const frame = log.subarray(at, at + FRAME.bytes)
    const pageNumber = frame.readUInt32BE(0)
    const stored = pairAt(frame, FRAME.checksumAt)
    const sum = checksum(frame.subarray(FRAME.pageAt), checksum(frame.subarray(0, FRAME.saltAt), previous))
    frames.push({
      salt: pairAt(frame, FRAME.saltAt),
      isCommit: frame.readUInt32BE(FRAME.commitAt) !== 0,
      matchesChecksum: pageNumber !== 0 && isSame(sum, stored),
    })
    previous = stored
  }
  return frames
}

function checksum(bytes: Buffer, start: Pair): Pair {
  const words = new DataView(bytes.buffer, bytes.byteOffset, bytes.length)
  let [first, second] = start
  for (let at = 0; at < bytes.length; at += 8) {
    first = (first + words.getUint32(at, IS_LITTLE_ENDIAN) + second) >>> 0
    second = (second + words.getUint32(at + 4, IS_LITTLE_ENDIAN) + first) >>> 0
  }
  return [first, second]
}

/**
 * Returns true if the salt is from before a restart of the log. At each restart, SQLite adds one to the salt's first
 * number and picks the second at random.
 */
function isEarlier(salt: Pair, current: Pair): boolean {
  const restarts = (current[0] - salt[0]) >>> 0
  return restarts > 0 && restarts <= MAX_RESTARTS && salt[1] !== current[1]
}

const pairAt = (bytes: Buffer, at: number): Pair => [bytes.readUInt32BE(at), bytes.readUInt32BE(at + 4)]

const isSame = (one: Pair, other: Pair): boolean => one[0] === other[0] && one[1] === other[1]
