/**
 * Replaces or escapes control characters before text is printed, so that text from a server cannot move the cursor,
 * reorder a line or begin a new one.
 */

const CONTROLS = /[\p{Cc}\u2028\u2029\u202a-\u202e\u2066-\u2069]+/gu

export const printable = (text: string): string => text.replace(CONTROLS, ' ')

/**
 * Escapes the control characters U+007F to U+009F in serialized JSON or YAML. The serializers leave them unescaped, but
 * always inside double quotes, where a `\u` escape is valid.
 */
export const printableData = (serialized: string): string =>
  serialized.replace(/[\u007f-\u009f]/g, (char) => `\\u00${char.charCodeAt(0).toString(16)}`)

export const jsonLine = (value: object): string => `${printableData(JSON.stringify(value))}\n`
