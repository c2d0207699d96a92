/** The commands of the README and the guides work as they stand, in that order and in one shell, and print what the page shows. */
import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs'
import { isAbsolute, join } from 'node:path'
import { afterAll, beforeAll, describe, test } from 'vitest'
import { opensshProgram } from '../../../scripts/assets/openssh.ts'
import { followGuide } from '../../support/harness/follow-guide.ts'
import { createTestKobe, type TestKobe } from '../../support/harness/kobe.ts'
import { blocksOf, commandsIn, RUN_IN_ORDER } from '../../support/harness/manual.ts'
import { TOOL_PATH } from '../../support/harness/shell.ts'
import { needs } from '../../support/needs.ts'
import { NODE, ROOT } from '../../support/run.ts'

const TIMEOUT_MS = 300_000
/** Each block finds the variables that the one before has exported. */
const SAME_SHELL = `. ./exports; trap 'export -p > "$HOME/exports"' EXIT`

/** The guide shows a maintenance window that is closed, which must also be true when the test runs on a Saturday. */
const withClosedWindow = (line: string): string =>
  line.replace('days: [Sat]', new Date().getDay() % 6 === 0 ? 'days: [Wed]' : '$&')

describe.runIf(needs('kubectl', 'openssh')).each(RUN_IN_ORDER)('%s', { timeout: TIMEOUT_MS }, (page) => {
  let kobe: TestKobe

  beforeAll(() => {
    kobe = createTestKobe()
    const program = ['#!/bin/sh', `exec ${NODE} ${join(ROOT, 'bin', 'kobe.js')} "$@"`].join('\n')
    mkdirSync(join(kobe.dir, 'bin'))
    writeFileSync(join(kobe.dir, 'bin/kobe'), program, { mode: 0o755 })
    writeFileSync(join(kobe.dir, 'exports'), `export PATH='${kobe.dir}/bin:${TOOL_PATH}'`)
    const keygen = opensshProgram('ssh-keygen')!
    if (isAbsolute(keygen)) symlinkSync(keygen, join(kobe.dir, 'bin/ssh-keygen'))
    symlinkSync(join(ROOT, 'examples'), join(kobe.dir, 'examples'))
  })
  afterAll(() => kobe.dispose())

  const steps = blocksOf(page).filter(({ language, file }) => (file ? !file.startsWith('examples/') : language === ''))

  test.each(steps.map((block) => [block.file ?? commandsIn(block)[0], block] as const))('%s', async (_, block) => {
    const lines = block.file ? block.lines.map(withClosedWindow) : [SAME_SHELL, ...block.lines]
    const env = { ...kobe.env, KUBECONFIG: join(kobe.dir, 'no-kubeconfig') }
    await followGuide([{ ...block, lines }], { cwd: kobe.dir, env, timeoutMs: TIMEOUT_MS })
  })
})
