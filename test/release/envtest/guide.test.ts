/** The Go module of the guide, with the built package. test/e2e/envtest/command.test.ts runs the guide's other sections. */
import { mkdirSync, mkdtempDisposableSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { delimiter, join } from 'node:path'
import { expect, test } from 'vitest'
import { installPackage } from '../../support/harness/built-package.ts'
import { followGuide } from '../../support/harness/follow-guide.ts'
import { blocksOf } from '../../support/harness/manual.ts'
import { needs } from '../../support/needs.ts'
import { NODE } from '../../support/run.ts'

const SECTIONS = ['Write a test', 'Run the test', 'See a mistake fail']
/** Optimisation and debug information would only make the build longer. */
const GOFLAGS = "-trimpath -vet=off '-gcflags=all=-N -l -dwarf=false'"

test.runIf(needs('go'))(
  'the test of the guide passes, and fails with a wrong rule',
  { timeout: 1_200_000 },
  async () => {
    using home = mkdtempDisposableSync(join(tmpdir(), 'kobe-guide-'))
    const program = `#!/bin/sh\nexec "${NODE}" "${await installPackage(home.path)}" "$@"\n`
    writeFileSync(join(home.path, 'kobe'), program, { mode: 0o755 })
    const cwd = join(home.path, 'widgets')
    mkdirSync(cwd)
    const blocks = blocksOf('docs/guides/envtest.md').filter(({ heading }) => SECTIONS.includes(heading))
    expect(blocks.filter(({ output }) => output !== undefined)).toHaveLength(2)
    const env = { GOFLAGS, CGO_ENABLED: '0', PATH: `${home.path}${delimiter}${process.env['PATH']}` }
    await followGuide(blocks, { cwd, env, timeoutMs: 900_000 })
  },
)
