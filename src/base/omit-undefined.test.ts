import { expect, test } from 'vitest'
import { omitUndefined } from './omit-undefined.ts'

interface View {
  id: string
  alias?: string | null
  count?: number
}

test('leaves out undefined and keeps other empty values', () => {
  expect(omitUndefined<View>({ id: '', alias: undefined, count: 0 })).toStrictEqual({ id: '', count: 0 })
  expect(omitUndefined<View>({ id: 'a', alias: null })).toStrictEqual({ id: 'a', alias: null })
})

// Checked by the compiler.
// @ts-expect-error a misspelt field
omitUndefined({ id: 'a', ailas: 'b' }) satisfies View
// @ts-expect-error a required field without a value
omitUndefined({ id: undefined }) satisfies View
omitUndefined({ id: 'a', alias: undefined }) satisfies View
