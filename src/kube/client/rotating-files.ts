/** Reads credentials from files that another program replaces from time to time. */

import { createReadStream } from 'node:fs'
import { decodeText } from '../../base/text-encoding.ts'
import { readBounded } from '../../net/bounded-read.ts'
import { shownPath } from '../../net/shown-path.ts'
import type { Clock } from '../clock.ts'
import { KubeconfigError } from './connection.ts'

/** The kubelet rotates a projected token well over a minute before it expires, and client-go uses the same interval. */
const MAX_AGE_MS = 60_000

export interface Rotating<T> {
  get(): Promise<T>
  /** Makes the next `get` read the files again, because the server has rejected their content. */
  expire(): void
}

/**
 * Calls `read` at most once a minute. If it fails, as it can in the middle of a rotation, the previous value is used,
 * which at first is `initial`.
 */
export function rotating<T>(read: () => Promise<T>, clock: Clock, initial?: T): Rotating<T> {
  let value = initial
  let readAt = Number.NEGATIVE_INFINITY
  return {
    async get() {
      if (value !== undefined && clock.monotonic() - readAt < MAX_AGE_MS) return value
      try {
        value = await read()
        readAt = clock.monotonic()
      } catch (error) {
        if (value === undefined) throw error
      }
      return value
    },
    expire() {
      readAt = Number.NEGATIVE_INFINITY
    },
  }
}

export const readText = async (path: string): Promise<string> =>
  decodeText(await readBounded(createReadStream(path), path)).text

export async function readToken(path: string): Promise<string> {
  const text = await readText(path).catch((error: unknown) => {
    const shown = shownPath(path)
    throw shown === path ? error : new KubeconfigError(`cannot read the token file ${shown}`)
  })
  const token = text.trim()
  if (token === '') throw new KubeconfigError(`the token file ${path} is empty`)
  return token
}
