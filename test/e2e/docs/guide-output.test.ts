/** The commands of the README and the guides work as they stand, in that order and in one shell, and print what the page shows. */
import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs'
import { dirname, isAbsolute, join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { opensshProgram } from '../../../scripts/assets/openssh.ts'
import { createTestKobe, type TestKobe } from '../../support/harness/kobe.ts'
import { type Block, blocksOf, commandsIn, expectPrinted, RUN_IN_ORDER } from '../../support/harness/manual.ts'
import { shell, TOOL_PATH } from '../../support/harness/shell.ts'
import { needs } from '../../support/needs.ts'
import { NODE, ROOT } from '../../support/run.ts'

/** A page that expects a command to fail says so in a comment on the last line of its block. */
const exitCodeOf = ({ lines }: Block): number => Number(/# exits with (\d+)$/.exec(lines.at(-1)!)?.[1] ?? 0)

/** The guide shows a maintenance window that is closed, which must also be true when the test runs on a Saturday. */
const withClosedWindow = (line: string): string =>
  line.replace('days: [Sat]', new Date().getDay() % 6 === 0 ? 'days: [Wed]' : '$&')

describe.runIf(needs('kubectl', 'openssh')).each(RUN_IN_ORDER)('%s', { timeout: 300_000 }, (page) => {
  let kobe: TestKobe

  function write(name: string, lines: readonly string[]): void {
    mkdirSync(dirname(join(kobe.dir, name)), { recursive: true })
    writeFileSync(join(kobe.dir, name), `${lines.join('\n')}\n`, { mode: lines[0]?.startsWith('#!') ? 0o755 : 0o644 })
  }

  beforeAll(() => {
    kobe = createTestKobe()
    const freePorts = '[ "$1" = up ] && set -- "$@" --http-port 0 --https-port 0'
    write('bin/kobe', ['#!/bin/sh', freePorts, `exec ${NODE} ${join(ROOT, 'bin', 'kobe.js')} "$@"`])
    write('exports', [`export PATH='${kobe.dir}/bin:${TOOL_PATH}'`])
    const keygen = opensshProgram('ssh-keygen')!
    if (isAbsolute(keygen)) symlinkSync(keygen, join(kobe.dir, 'bin/ssh-keygen'))
    symlinkSync(join(ROOT, 'examples'), join(kobe.dir, 'examples'))
  })
  afterAll(() => kobe.dispose())

  const steps = blocksOf(page).filter(({ language, file }) => (file ? !file.startsWith('examples/') : language === ''))

  test.each(steps.map((block) => [block.file ?? commandsIn(block)[0], block] as const))('%s', async (_, block) => {
    if (block.file !== undefined) return write(block.file, block.lines.map(withClosedWindow))
    const script = [`exec 2>&1; . ./exports; trap 'export -p > "$HOME/exports"' EXIT`, ...block.lines].join('\n')
    const { code, stdout } = await shell(kobe, script, { KUBECONFIG: join(kobe.dir, 'no-kubeconfig') })
    expect(code, stdout).toBe(exitCodeOf(block))
    expectPrinted(block, stdout)
  })
})
