import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { Entry } from './entry.ts'
import { SortedEntries } from './sorted-entries.ts'

const key = fc.stringMatching(/^[a-c]\/[a-c]{1,2}$/)
const writes = fc.array(fc.tuple(key, fc.boolean()), { maxLength: 80, size: 'max' })

it('keeps every snapshot as it was, across splits and removals of chunks', async () => {
  await fc.assert(
    fc.property(writes, fc.constantFrom('', 'b/'), fc.oneof(key, fc.constant('')), (moves, prefix, after) => {
      const sorted = new SortedEntries(3)
      const model = new Map<string, Entry>()
      const states = moves.map(([name, isPut], revision) => {
        const entry = new Entry(name, revision, '{}')
        for (const target of isPut ? [] : [sorted, model]) target.delete(name)
        if (isPut) sorted.set(entry)
        if (isPut) model.set(name, entry)
        const names = [...model.keys()].filter((one) => one.startsWith(prefix) && one > after).sort()
        return { snapshot: sorted.snapshot(), expected: names.map((one) => model.get(one)) }
      })
      for (const { snapshot, expected } of states) {
        expect([...snapshot.range(prefix, after)]).toEqual(expected)
        expect(snapshot.count(prefix, after)).toBe(expected.length)
      }
    }),
    { seed: 7 },
  )
})
