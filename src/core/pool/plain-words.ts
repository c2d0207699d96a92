/** Translates the log lines that users search for, and whose wording is therefore fixed, into words for the web page. */

const LINES: readonly (readonly [RegExp, string])[] = [
  [/^Drifted Ready: rolling recycle/, 'This outdated member is being replaced'],
  [
    /^Drifted Creating: recycling without waiting for timeout/,
    'This member was outdated before it was Ready, and is being replaced',
  ],
  [
    /^Holding drift recycle: floor would be violated \(ready \d+, floor (\d+)\)/,
    'The upgrade waits for a new member, so that $1 stay ready',
  ],
]

export const inPlainWords = (message: string): string =>
  LINES.reduce((text, [line, words]) => text.replace(line, words), message)
