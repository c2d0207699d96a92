import { describe, expect, it } from 'vitest'
import { invalid } from './errors.ts'
import { invalidError } from './schema/field-error.ts'

const kind = { group: '', kind: 'ConfigMap' }
const findings = (count: number, length: number) =>
  Array.from({ length: count }, (_, index) => invalidError(`f${index}`, 'x'.repeat(length), 'no'))

describe('an Invalid error', () => {
  it.each([
    ['very many findings', findings(50_000, 10), 1001],
    ['very long findings', findings(500, 10_000), 27],
  ])('truncates %s, and says that there are more', (...[, found, told]) => {
    const { details, message } = invalid(kind, 'a', found)
    expect(details?.causes).toHaveLength(told)
    expect(details?.causes?.at(-1)?.message).toBe('more findings are left out')
    expect(message.length).toBeLessThan(300_000)
  })

  it('includes a single finding of any length', () => {
    expect(invalid(kind, 'a', findings(1, 1_000_000)).details?.causes).toHaveLength(1)
  })
})
