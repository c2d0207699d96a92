/**
 * Compares the digests of commands. A digest has a part for the words of the command line, and one for the content of its
 * scripts. The second is missing if a release before 0.11 has stored the digest, or if the scripts were not read.
 */

const SEPARATOR = '+'

/** The scripts that the digest of a command covers. */
export interface Scripts {
  /** Their paths, as the command has them. */
  readonly files: readonly string[]
  /** A hash of their text. It is not stored, because it would help to guess a secret in a short script. */
  readonly content: string
}

export const joinDigest = (ofWords: string, ofScripts: string | undefined): string =>
  ofScripts === undefined ? ofWords : ofWords + SEPARATOR + ofScripts

export const coversScripts = (digest: string | undefined): boolean => digest?.includes(SEPARATOR) === true

export const wordsOfDigest = (digest: string): string => digest.split(SEPARATOR, 1).join()

/** A digest without a part for scripts stands for any script, so that an upgrade of Kobe makes no node due. */
export function isSameCommand(a: string | undefined, b: string | undefined): boolean {
  if (a === undefined || b === undefined || coversScripts(a) === coversScripts(b)) return a === b
  return wordsOfDigest(a) === wordsOfDigest(b)
}

export const describeScripts = ({ files }: Scripts): string =>
  files.length === 0
    ? 'Kobe sees no script in the command; after an edit of a file that it uses, add --retry-changed'
    : `an edit of ${files.join(' or ')} counts as a new command; after an edit of any other file, add --retry-changed`
