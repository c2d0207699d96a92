/** The guide to the libraries, in a project that has installed the built package. */
import { existsSync, mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { installPackage } from '../../support/harness/built-package.ts'
import { followGuide } from '../../support/harness/follow-guide.ts'
import { createTestKobe, TUTORIAL_STATE } from '../../support/harness/kobe.ts'
import { blocksOf } from '../../support/harness/manual.ts'
import { TOOL_PATH } from '../../support/harness/shell.ts'
import { needs } from '../../support/needs.ts'
import { NODE } from '../../support/run.ts'

test.runIf(needs('kubectl'))('both programs print what the guide shows', async ({ onTestFinished }) => {
  const kobe = createTestKobe()
  onTestFinished(() => kobe.dispose())
  const program = await installPackage(kobe.dir)
  mkdirSync(join(kobe.dir, 'node_modules', '.bin'))
  writeFileSync(join(kobe.dir, 'node_modules', '.bin', 'kobe'), `#!/bin/sh\nexec "${NODE}" "${program}" "$@"\n`, {
    mode: 0o755,
  })
  const env = { ...kobe.env, PATH: TOOL_PATH, KOBE_STATE_DIR: TUTORIAL_STATE, npm_config_offline: 'true' }
  await followGuide(blocksOf('docs/guides/libraries.md'), { cwd: kobe.dir, env, timeoutMs: 150_000 })
  expect(existsSync(join(kobe.dir, TUTORIAL_STATE))).toBe(false)
})
