import { hash } from 'node:crypto'

/** Returns the SHA-256 of a UTF-8 text in lower case hex. */
export const sha256Hex = (text: string): string => hash('sha256', text)
