/**
 * Computes FNV-1a hashes, which are not cryptographic. Stored names and annotations contain these hashes, so the
 * results must never change.
 */

/** Hashes the UTF-16 code units to an unsigned 32-bit number. */
export function fnv1a32(text: string): number {
  let hash = 0x811c9dc5
  for (let index = 0; index < text.length; index += 1) hash = Math.imul(hash ^ text.charCodeAt(index), 0x01000193)
  return hash >>> 0
}

/** Hashes the UTF-8 bytes to 16 hex digits. */
export function fnv1a64(text: string): string {
  let hash = 0xcbf29ce484222325n
  for (const byte of new TextEncoder().encode(text)) hash = BigInt.asUintN(64, (hash ^ BigInt(byte)) * 0x100000001b3n)
  return hash.toString(16).padStart(16, '0')
}
