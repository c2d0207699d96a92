import { expect, test } from 'vitest'
import { FAILED, FINISHED, runOf, STARTED_AT, worker } from '../../../../test/support/fixtures/run-records.ts'
import type { Node } from '../../../api/builtin/node.ts'
import { Annotation } from '../../../api/v1alpha1/labels.ts'
import { idOf } from '../turns/node-changes.ts'
import { type CommandRecord, unprovenNodes } from './record.ts'
import { fromStored, rememberedEntry, toStored } from './stored-record.ts'

const LATER = '2030-01-01T00:05:00Z'

function remembering(name: string, command: unknown, run = 'run'): Node {
  const turn = { time: STARTED_AT, seconds: 1, run, user: 'ada', outcome: 'Succeeded', command }
  return worker(name, 'old', { annotations: { [Annotation.lastMaintenance]: JSON.stringify(turn) } })
}

test.each<[string, Record<string, CommandRecord>, string[], string | undefined]>([
  ['an entry that no node has stays in the record', {}, ['a', 'b'], undefined],
  ['one that its node has is left to it', { b: FINISHED }, ['a'], '010'],
  ['one that has changed since stays', { b: { ...FINISHED, finalBootId: 'older' } }, ['a', 'b'], undefined],
  ['a node whose entry was dropped is not finished', { c: FINISHED }, ['a', 'b'], undefined],
])('%s', (_name, remembered, names, onNodes) => {
  const stored = toStored(runOf({ commands: { a: FAILED, b: FINISHED } }), new Map(Object.entries(remembered)))
  expect([Object.keys(stored.commands), stored.onNodes]).toEqual([names, onNodes])
})

test.each<[string, Node, CommandRecord | undefined]>([
  ['a finished entry of this run', remembering('a', FINISHED), FINISHED],
  ['no entry of another run', remembering('a', FINISHED, 'other'), undefined],
  ['no unfinished entry', remembering('a', FAILED), undefined],
  ['no entry of the wrong shape', remembering('a', { ...FINISHED, startedAt: 1 }), undefined],
  ['nothing without the annotation', worker('a'), undefined],
])('a node remembers %s', (_name, node, entry) => {
  expect(rememberedEntry(runOf(), node)).toEqual(entry)
})

test('a stored record opens as it was, with its entries in the order of their turns', () => {
  const a = { ...FINISHED, startedAt: LATER }
  const record = runOf({ commands: { c: FAILED, a } })
  const stored = JSON.parse(JSON.stringify(toStored(record, new Map([['a', a]]))))
  const opened = fromStored(stored, [remembering('a', a)])
  expect(opened).toEqual(record)
  expect([...opened.commands.keys()]).toEqual(['c', 'a'])
})

const A = worker('a', 'new')

test.each<[string, Node[], string, number]>([
  ['has lost its entry', [A], 'new', idOf(A)],
  ['is gone', [], '', 0],
  ['has left its name to a younger Node', [{ ...A, metadata: { ...A.metadata, creationTimestamp: LATER } }], '', 0],
])('a finished node that %s stays finished', (_name, nodes, finalBootId, nodeId) => {
  const stored = toStored(runOf({ commands: { a: FINISHED } }), new Map([['a', FINISHED]]))
  expect(fromStored(stored, nodes).commands.get('a')).toMatchObject({ outcome: 0, finalBootId, nodeId })
})

test('the proof of an earlier part does not cover a node that has lost its entry', () => {
  const record = { ...runOf({ commands: { a: FINISHED } }), resumes: 1, provenParts: 1 }
  expect(unprovenNodes(fromStored(toStored(record, new Map([['a', FINISHED]])), [A]))).toEqual(['a'])
})
