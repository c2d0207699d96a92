/** Serializes data for a terminal, so that text from a server cannot move the cursor, reorder a line or begin a new one. */

/** The control characters that the serializers of JSON and YAML leave unescaped. */
const UNESCAPED = /[\u007f-\u009f\u2028\u2029\u202a-\u202e\u2066-\u2069]/g

/** Escapes those characters in serialized data. They must be inside double quotes, where a `\u` escape is valid. */
const escaped = (serialized: string): string =>
  serialized.replace(UNESCAPED, (char) => `\\u${char.charCodeAt(0).toString(16).padStart(4, '0')}`)

export const printableJson = (value: unknown): string => escaped(`${JSON.stringify(value, null, 2)}\n`)

export async function printableYaml(value: unknown): Promise<string> {
  const { Document, visit } = await import('yaml')
  const document = new Document(value)
  visit(document, {
    Scalar(_key, scalar) {
      if (String(scalar.value).search(UNESCAPED) >= 0) scalar.type = 'QUOTE_DOUBLE'
    },
  })
  return escaped(String(document))
}

export const jsonLine = (value: object): string => `${escaped(JSON.stringify(value))}\n`
