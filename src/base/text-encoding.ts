/**
 * Decodes text files in the encodings that editors and shells write. Notepad adds a byte order mark, and `>` in Windows
 * PowerShell writes UTF-16.
 */

export interface DecodedText {
  /** The decoded text, without the byte order mark. */
  readonly text: string
  /** Encodes text the way the original was encoded, with its byte order mark. */
  encode(text: string): Buffer
}

const BOM = '\ufeff'

/**
 * Detects the encoding of a file's bytes and decodes them. Bytes that are neither UTF-8 nor UTF-16 are read as Latin-1,
 * so that `encode` can reproduce every byte.
 */
export function decodeText(bytes: Buffer): DecodedText {
  const encoding = encodingOf(bytes)
  const decoded = encoding === 'utf16be' ? Buffer.from(bytes).swap16().toString('utf16le') : bytes.toString(encoding)
  const mark = [BOM, Buffer.from(BOM).toString('latin1')].find((start) => decoded.startsWith(start)) ?? ''
  return {
    text: decoded.slice(mark.length),
    encode: (text) =>
      encoding === 'utf16be' ? Buffer.from(mark + text, 'utf16le').swap16() : Buffer.from(mark + text, encoding),
  }
}

function encodingOf(bytes: Buffer): 'utf8' | 'utf16le' | 'utf16be' | 'latin1' {
  const start = bytes.length % 2 === 0 ? bytes.toString('hex', 0, 2) : ''
  // UTF-16 without a byte order mark is recognized by the zero byte in its first character, which is assumed to be ASCII.
  if (/^(fffe|..00)$/.test(start)) return 'utf16le'
  if (/^(feff|00..)$/.test(start)) return 'utf16be'
  return Buffer.from(bytes.toString('utf8')).equals(bytes) ? 'utf8' : 'latin1'
}

/** YAML that was copied from a web page often has a no-break space, which looks like a normal one. */
export const MISPLACED_NO_BREAK_SPACE = /(?<=^ *|[:-])\u00a0/m
