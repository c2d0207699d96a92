/**
 * Decides whether an error may quote a name or a path. With one `$` too many, or the wrong one of two options, a secret
 * arrives in its place, and the error would copy it into a CI log.
 */

import { existsSync } from 'node:fs'
import { dirname, resolve } from 'node:path'

export const NOT_SHOWN = '(not shown, because it looks like a secret)'

/** Matches several lines, a web address (also after it was resolved as a path), or a word that is too long for a name. */
const UNLIKE_A_NAME = /\p{Cc}|https?:|[a-z0-9]{16}|[0-9a-f]{8}(-[0-9a-f]{4}){3}/iu

const isRandomWord = (word: string): boolean => [/[a-z]/, /[A-Z]/, /\d/].every((kind) => kind.test(word))

export const looksLikeSecret = (text: string): boolean =>
  UNLIKE_A_NAME.test(text) || (text.match(/[a-z0-9]{8,}/gi) ?? []).some(isRandomWord)

/** Returns the path, or `NOT_SHOWN`. Only the part that does not exist is judged, because real folders often have random names. */
export function shownPath(path: string, cwd = '.'): string {
  const whole = resolve(cwd, path)
  let existing = whole
  while (!existsSync(existing) && dirname(existing) !== existing) existing = dirname(existing)
  return looksLikeSecret(whole.slice(existing.length)) ? NOT_SHOWN : path
}
