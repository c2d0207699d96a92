/** The jobs of docs/guides/ci-jobs.md, each in an empty folder, with the shell rules of its CI system. */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { parseEnv } from 'node:util'
import { describe, expect, onTestFinished, test } from 'vitest'
import { KOBE_VERSION } from '../../../src/version.ts'
import { createTestKobe, type TestKobe } from '../../support/harness/kobe.ts'
import { pipelineOf } from '../../support/harness/manual.ts'
import { shellOk } from '../../support/harness/shell.ts'
import { needs } from '../../support/needs.ts'

/** test/release/install/package.test.ts runs this command; here `kobe` is on the PATH already. */
const INSTALL = `npm install --global ./kobe-${KOBE_VERSION}.tgz`
/** Other tests run beside these, so the default ports may be taken. */
const onFreePorts = (script: string) => script.replace(/^kobe up\b/, '$& --http-port 0 --https-port 0')

const github: Record<string, { steps: { run?: string }[] }> = pipelineOf('The CLI in GitHub Actions').jobs
const { default: defaults, ...rest } = pipelineOf('The CLI in GitLab CI')
const gitlab: Record<string, { script: string[]; after_script?: string[] }> = rest

function newRunner(): TestKobe {
  const runner = createTestKobe()
  onTestFinished(() => runner.dispose())
  const script = '#!/bin/sh\ntest -s "$KUBECONFIG" && kubectl get namespaces\n'
  writeFileSync(join(runner.dir, 'test.sh'), script, { mode: 0o755 })
  return runner
}

async function teamServer(): Promise<Record<string, string>> {
  const server = newRunner()
  await server.up()
  const { endpoint, token } = JSON.parse(readFileSync(join(server.stateDir, 'client.json'), 'utf8'))
  return { KOBE_ENDPOINT: endpoint, KOBE_TOKEN: token }
}

describe.runIf(needs('kubectl'))('the jobs that call the CLI', () => {
  test.each(Object.keys(github))('GitHub Actions: %s', async (job) => {
    const runner = newRunner()
    const [install, ...steps] = github[job]!.steps.flatMap(({ run }) => run ?? [])
    expect(install).toBe(INSTALL)
    const file = join(runner.dir, 'github-env')
    writeFileSync(file, '')
    let output = ''
    // Each step is a new shell, with the variables that earlier steps wrote to the file.
    for (const step of steps) {
      const written = parseEnv(readFileSync(file, 'utf8')) as Record<string, string>
      output += await shellOk(runner, onFreePorts(step), { KUBECONFIG: '', GITHUB_ENV: file, ...written })
    }
    expect(output).toContain('kube-system')
  })

  test.each(Object.keys(gitlab))('GitLab: %s', async (job) => {
    const runner = newRunner()
    const { script, after_script = [] } = gitlab[job]!
    expect(defaults.before_script).toEqual([INSTALL])
    const env = { KUBECONFIG: '', CI_JOB_ID: '4711', ...(job === 'team-server' ? await teamServer() : {}) }
    expect(await shellOk(runner, script.join('\n'), env)).toContain('kube-system')
    await shellOk(runner, after_script.join('\n'), env)
  })
})
