/** Removes the characters that can move a terminal's cursor, reorder a line or begin a new one. */

const CONTROLS = /[\p{Cc}\u2028\u2029\u202a-\u202e\u2066-\u2069]+/gu

/** Replaces each run of such characters with a space. */
export const printable = (text: string): string => text.replace(CONTROLS, ' ')

/** Does the same for a text of several lines, and keeps its line feeds. */
export const printableLines = (text: string): string => text.replace(/[^\n]+/g, printable)
