import { describe, expect, test } from 'vitest'
import { parse } from 'yaml'
import { handleError } from '../handle-error.ts'
import { UserError } from '../user-error.ts'
import { piece } from './live/line.ts'
import { createOutput, type Sink } from './output.ts'
import { createLogProgress } from './progress.ts'
import { renderTable } from './table.ts'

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
  const stdout = sink(isTTY)
  createOutput(stdout, sink(false), { color }).line([piece('x', 'strong')])
  expect(stdout.text).toBe(`${expected}\n`)
})

describe('text from a server', () => {
  const text = 'a\u001b]0;TITLE\u0007\r\nFAKE\u009b2J'

  test('has no control characters in any kind of output', () => {
    const both = sink(false)
    const output = createOutput(both, both, { color: false })
    output.line(text)
    output.line([piece(text)])
    output.table([text], [])
    output.note(text)
    output.hint([text])
    output.progress(text)
    handleError(new UserError(text, { why: text }), {
      format: 'text',
      stderr: both,
      signal: new AbortController().signal,
    })
    const shown = 'a ]0;TITLE FAKE 2J\n'
    expect(both.text).toBe(`${shown.repeat(6)}kobe: ${shown}  why: ${shown}`)
  })

  test.each(['json', 'yaml'] as const)('is escaped in %s, which keeps its value', async (format) => {
    const stdout = sink(false)
    const value = { text, alone: 'a\u009b', lines: 'a\u007f\nb' }
    await createOutput(stdout, sink(false), { color: false }).data(value, format)
    expect(stdout.text).not.toMatch(/(?!\n)\p{Cc}/u)
    expect(parse(stdout.text)).toEqual(value)
  })
})

describe('a table that is too wide for its terminal', () => {
  const header = ['POOL', 'PHASE', 'READY', 'LEASED', 'CREATING', 'RECYCLING', 'UNHEALTHY', 'QUARANTINED', 'QUEUE']
  const render = (...row: string[]) => renderTable(header, [row], undefined, 80)

  test('loses only as many columns of zeros as it must', () => {
    expect(render('ci-small', 'Healthy', '0', '0', '0', '0', '0', '0', '3')).toBe(
      'POOL       PHASE     READY   LEASED   CREATING   RECYCLING   UNHEALTHY   QUEUE\n' +
        'ci-small   Healthy   0       0        0          0           0           3\n',
    )
  })

  test('loses a column of dashes, and wraps its last column, before it becomes lists', () => {
    const row = ['control-plane-1', 'control', 'Running', 'yes', 'by Kobe', '-', 'offering small, wanted large']
    expect(renderTable(['NODE', 'GROUP', 'MACHINE', 'READY', 'CORDON', 'STEP', 'OUTDATED'], [row], undefined, 70)).toBe(
      'NODE             GROUP    MACHINE  READY  CORDON   OUTDATED\n' +
        'control-plane-1  control  Running  yes    by Kobe  offering small,\n' +
        `${' '.repeat(51)}wanted large\n`,
    )
  })

  test('lists its cells if none can go', () => {
    expect(render('a-long-name', 'Healthy', ...'1234567')).toMatch(/^POOL +a-long-name\nPHASE +Healthy\n.*QUEUE +7\n$/s)
  })
})
