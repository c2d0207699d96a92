/** Text from a server is shown and never acted on: it must not move the cursor, reorder a line or begin a new one. */

const CONTROLS = /[\p{Cc}\u2028\u2029\u202a-\u202e\u2066-\u2069]+/gu

export const printable = (text: string): string => text.replace(CONTROLS, ' ')

/** JSON and YAML escape the control characters below the space themselves, and put the others in double quotes. */
export const printableData = (serialized: string): string =>
  serialized.replace(/[\u007f-\u009f]/g, (char) => `\\u00${char.charCodeAt(0).toString(16)}`)

export const jsonLine = (value: object): string => `${printableData(JSON.stringify(value))}\n`
