/** The CI guide's pipelines, under programs that implement the workflow languages of GitHub and GitLab. */
import { cpSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { stringify } from 'yaml'
import { npmPackageDir } from '../../../scripts/assets/npm-tarball.ts'
import { actPath, GITLAB_CI_LOCAL } from '../../../scripts/assets/other-systems.ts'
import { createTestKobe, type TestKobe } from '../../support/harness/kobe.ts'
import { pipelineOf } from '../../support/harness/manual.ts'
import { shell, shellOk } from '../../support/harness/shell.ts'
import { needs } from '../../support/needs.ts'
import { ROOT } from '../../support/run.ts'

const COMMIT = 'git init -qb main; git add -A; git -c user.name=a -c user.email=a@example.com commit -qm first'

describe.runIf(needs('kubectl', 'own-network', 'act', 'gitlab-ci-local'))('a pipeline', { timeout: 300_000 }, () => {
  const kobe = createTestKobe()
  const copy = join(kobe.dir, 'copy')
  let client: { endpoint: string; token: string }

  beforeAll(async () => {
    await kobe.up()
    client = JSON.parse(readFileSync(join(kobe.stateDir, 'client.json'), 'utf8'))
    for (const name of ['action', 'action.yml']) cpSync(join(ROOT, name), join(copy, name), { recursive: true })
    await shellOk(kobe, `cd copy; ${COMMIT}`)
  }, 180_000)
  afterAll(() => kobe.dispose())

  /** Runs `command` in a new repository, with an empty home folder. */
  async function inRepository(exitCode: number, files: Record<string, string>, command: string) {
    const runner: TestKobe = createTestKobe()
    await using _ = { [Symbol.asyncDispose]: runner.dispose }
    const script = `#!/bin/sh\nkubectl create configmap made-by-the-job && exit ${exitCode}\n`
    mkdirSync(join(runner.dir, 'project'))
    for (const [name, text] of Object.entries({ ...files, 'test.sh': script }))
      writeFileSync(join(runner.dir, 'project', name), text, { mode: 0o755 })
    const { code, stdout, stderr } = await shell(runner, `cd project; ${COMMIT}; ${command}`, { KUBECONFIG: '' })
    const output = stdout + stderr
    expect(output).toContain('configmap/made-by-the-job created')
    expect(output).not.toContain(client.token)
    expect(await kobe.json('list')).not.toContainEqual(expect.objectContaining({ phase: 'Bound' }))
    return { hasPassed: code === 0, hasReport: /kobe-report\/lease-/.test(output) }
  }

  test.for([0, 3])('of GitHub ends as its test does, with %i, and releases its lease', async (exitCode) => {
    const { needs: _, ...job } = pipelineOf('GitHub Actions').jobs['team-server']
    // The upload needs GitHub, and so does an ID token.
    job.steps = job.steps.filter(({ uses }: { uses?: string }) => !uses?.includes('upload-artifact'))
    Object.assign(job.steps[1].with, { pool: 'ci-small', endpoint: client.endpoint, token: `\${{ secrets.KOBE }}` })
    const flags = `-P ubuntu-latest=-self-hosted --no-cache-server --container-daemon-socket - -s KOBE=${client.token}`
    const act = `ACT_DISABLE_VERSION_CHECK=1 DOCKER_HOST=unix://$HOME/none '${actPath()}' -W ci.yaml ${flags} --local-repository 'my-org/kobe@main=${copy}'`
    const result = await inRepository(exitCode, { 'ci.yaml': stringify({ on: 'push', jobs: { job } }) }, act)
    expect(result).toEqual({ hasPassed: exitCode === 0, hasReport: exitCode !== 0 })
  })

  test.for([0, 3])('of GitLab ends as its test does, with %i, and releases its lease', async (exitCode) => {
    const { image: _, ...job } = pipelineOf('GitLab CI')['team-server']
    const server = { KOBE_REPOSITORY: `file://${copy}`, KOBE_ENDPOINT: client.endpoint, KOBE_TOKEN: client.token }
    Object.assign(job.variables, server, { KOBE_POOL: 'ci-small' })
    const files = {
      'kobe.yml': readFileSync(join(ROOT, 'action', 'gitlab-ci.yml'), 'utf8'),
      '.gitlab-ci.yml': stringify({ include: [{ local: 'kobe.yml' }], job }),
    }
    const result = await inRepository(exitCode, files, `node '${npmPackageDir(GITLAB_CI_LOCAL)}/dist/index.js'`)
    expect(result).toEqual({ hasPassed: exitCode === 0, hasReport: exitCode !== 0 })
  })
})
