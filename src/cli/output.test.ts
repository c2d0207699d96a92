import { describe, expect, test } from 'vitest'
import { createOutput, renderTable, type Sink } from './output.ts'
import { createLogProgress } from './progress.ts'

function sink(isTTY: boolean): Sink & { text: string } {
  return {
    text: '',
    isTTY,
    write(chunk: string) {
      this.text += chunk
    },
  }
}

describe('tables', () => {
  test('columns are as wide as their widest cell, and lines end without blanks', () => {
    expect(
      renderTable(
        ['A', 'LONGER'],
        [
          ['wide cell', ''],
          ['x', 'y'],
        ],
      ),
    ).toBe('A           LONGER\nwide cell\nx           y\n')
  })
})

describe('progress', () => {
  test('in a log, ten minutes of waiting take five lines, and a new reason is printed at once', () => {
    const stderr = sink(false)
    let seconds = 0
    const progress = createLogProgress(stderr, () => seconds * 1000)
    for (; seconds < 600; seconds += 2) progress.show(`AllLeased after ${seconds}s`)
    progress.show('Warming')
    expect(stderr.text.trim().split('\n')).toEqual([
      ...[0, 30, 90, 210, 450].map((at) => `AllLeased after ${at}s`),
      'Warming',
    ])
  })

  test('a narrow terminal shows the whole text, and every row is erased', () => {
    const stderr = { ...sink(true), columns: 12 }
    const output = createOutput(sink(true), stderr, { color: true })
    output.progress('place 2 because full')
    output.progressDone()
    expect(stderr.text).toBe(`\r\u001b[2Kplace 2\nbecause\nfull\r\u001b[2K${'\u001b[1A\r\u001b[2K'.repeat(2)}`)
  })

  test('on a terminal it overwrites itself and leaves nothing behind', () => {
    const stderr = sink(true)
    const output = createOutput(sink(true), stderr, { color: true })
    output.progress('place 2')
    output.progressDone()
    expect(stderr.text).toBe('\r\u001b[2Kplace 2\r\u001b[2K')
  })
})

test.each([
  [true, true, '\u001b[1mx\u001b[0m'],
  [true, false, 'x'],
  [false, true, 'x'],
])('colour only on a terminal (%s) and when wanted (%s)', (isTTY, color, expected) => {
  expect(createOutput(sink(isTTY), sink(false), { color }).bold('x')).toBe(expected)
})
