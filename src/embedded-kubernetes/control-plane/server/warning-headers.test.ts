import { describe, expect, it } from 'vitest'
import { warningHeaders } from './warning-headers.ts'

describe('Warning headers', () => {
  it('quote each warning and replace characters that a header cannot contain', () => {
    expect(warningHeaders(['a "b" \\', 'ü\n😀'])).toEqual(['299 - "a \\"b\\" \\\\"', '299 - "???"'])
  })

  it('contain complete warnings while the total fits', () => {
    const texts = ['x'.repeat(3000), 'y'.repeat(1096)]
    expect(warningHeaders(texts)).toEqual(texts.map((text) => `299 - "${text}"`))
  })

  it('truncate each warning, then drop further ones, when the total is too long', () => {
    const texts = ['x'.repeat(5000), ...Array.from({ length: 400 }, (_, index) => `unknown field "f${index}"`)]
    const headers = warningHeaders(texts, ['299 - "deprecated"'])
    expect(headers.slice(0, 3)).toEqual([
      '299 - "deprecated"',
      `299 - "${'x'.repeat(256)}"`,
      '299 - "unknown field \\"f0\\""',
    ])
    expect(headers.join('').length).toBeLessThan(8000)
  })
})
