/** CloudStack's default response format. A list repeats its element. */
import { isRecord } from '../../base/is-record.ts'

export const renderXml = (root: string, body: object): string =>
  `<?xml version="1.0" encoding="UTF-8"?>${element([root, body])}`

function element([name, value]: readonly [string, unknown]): string {
  if (value === undefined) return ''
  if (Array.isArray(value)) return value.map((item) => element([name, item])).join('')
  return `<${name}>${isRecord(value) ? Object.entries(value).map(element).join('') : escaped(String(value))}</${name}>`
}

const escaped = (text: string): string =>
  text.replace(/[\p{Cc}\ufffe\uffff]/gu, ' ').replace(/[<>&]/g, (char) => `&#${char.charCodeAt(0)};`)
