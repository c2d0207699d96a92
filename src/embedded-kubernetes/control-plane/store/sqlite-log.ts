/**
 * Finds damage in a write-ahead log. The log is a header and a row of frames, each with one page and a checksum that continues that of
 * the frame before. SQLite takes the first frame that does not match for the end. https://www.sqlite.org/fileformat2.html#walformat
 */
import { endianness } from 'node:os'
import { PAGE_BYTES } from './sqlite-file.ts'

const HEADER = { bytes: 32, saltAt: 16, checksumAt: 24 }
const FRAME = { bytes: 24 + PAGE_BYTES, commitAt: 4, saltAt: 8, checksumAt: 16, pageAt: 24 }
/** A salt that lies further back than this many restarts of the log is taken for damage. */
const MAX_RESTARTS = 1_000_000
/** SQLite sums words in the byte order of the machine that began the log. */
const IS_LITTLE_ENDIAN = endianness() === 'LE'

type Pair = readonly [number, number]

interface Frame {
  /** The salt tells in which pass over the file the frame was written. */
  readonly salt: Pair
  readonly isCommit: boolean
  readonly matchesChecksum: boolean
}

/**
 * Returns whether SQLite will drop a write that was acknowledged. A crash can tear only the last write, so the proof is a dropped
 * commit that is followed by an intact one.
 */
export function dropsCommits(log: Buffer): boolean {
  if (log.length < HEADER.bytes) return false
  const all = readFrames(log)
  const hasHeader = isHeaderIntact(log)
  const salt = hasHeader ? pairAt(log, HEADER.saltAt) : all.find((frame) => frame.matchesChecksum)?.salt
  if (salt === undefined) return false
  // A copy of a log that is being overwritten can have new frames behind old ones, although nothing is damaged.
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
  // A header of zeros would match its checksum.
  return log.readUInt32BE(0) !== 0 && isSame(sum, pairAt(log, HEADER.checksumAt))
}

/** Each frame is checked against the stored checksum of the one before, so that damage does not hide the frames behind it. */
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

/** When SQLite restarts the log, it adds one to the first number of the salt and draws the second at random. */
function isEarlier(salt: Pair, current: Pair): boolean {
  const restarts = (current[0] - salt[0]) >>> 0
  return restarts > 0 && restarts <= MAX_RESTARTS && salt[1] !== current[1]
}

const pairAt = (bytes: Buffer, at: number): Pair => [bytes.readUInt32BE(at), bytes.readUInt32BE(at + 4)]

const isSame = (one: Pair, other: Pair): boolean => one[0] === other[0] && one[1] === other[1]
