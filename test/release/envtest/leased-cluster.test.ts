/** A test suite written for envtest, with webhooks, passes unchanged in a leased cluster, with the command that the reference prints. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { delimiter, join } from 'node:path'
import { expect, test } from 'vitest'
import { judgeCommand } from '../../../scripts/assets/judges.ts'
import { commandsIn, sectionOf } from '../../support/harness/manual.ts'
import { needs } from '../../support/needs.ts'
import { NODE, ok, ROOT } from '../../support/run.ts'

test.runIf(needs('controller-runtime'))('an envtest suite with USE_EXISTING_CLUSTER', async ({ onTestFinished }) => {
  const home = mkdtempSync(join(tmpdir(), 'kobe-envtest-'))
  onTestFinished(() => rmSync(home, { recursive: true, force: true }))
  const program = (name: string, script: string) =>
    writeFileSync(join(home, name), `#!/bin/sh\n${script}\n`, { mode: 0o755 })
  program('kobe', `exec "${NODE}" "${join(ROOT, 'bin', 'kobe.js')}" "$@"`)
  // Compiling the suite takes minutes, so `go test` stands for the binary that `go test -c` left beside the judge.
  program('go', `[ "$*" = "test ./..." ] && exec "${judgeCommand('controller-runtime')![0]}.test" -test.v`)
  const commands = sectionOf('docs/guides/envtest.md', 'Suites that need an existing cluster')
    .flatMap(commandsIn)
    .join('\n')
  const printed = await ok('sh', ['-ec', commands], {
    cwd: join(ROOT, 'test', 'judges', 'controller-runtime'),
    env: { HOME: home, XDG_CONFIG_HOME: join(home, '.config'), PATH: `${home}${delimiter}${process.env['PATH']}` },
    timeoutMs: 170_000,
  })
  expect([...printed.matchAll(/--- PASS: TestWidget\/(\S+)/g)].map(([, name]) => name)).toEqual([
    'owns_a_Deployment',
    'reports_ready_replicas',
    'recreates_the_Deployment',
    'is_finalized_and_collected',
    'leaves_a_namespace_that_can_be_deleted',
  ])
  expect([...printed.matchAll(/--- PASS: TestMachine\/(\S+)/g)].map(([, name]) => name)).toEqual([
    'is_refused_without_a_host',
    'gets_a_default_port',
    'is_defaulted_through_the_other_version',
    'keeps_its_host',
    'is_watched_in_the_other_version',
    'is_deleted_unless_it_is_protected',
  ])
})
