/** The GitHub Action and the GitLab template, each under a stand-in for its runner. */
import { cpSync, existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest'
import { parse } from 'yaml'
import { actionlintPath } from '../../../scripts/assets/actionlint.ts'
import { examplePolicy } from '../../support/fixtures/login-policies.ts'
import { type LoginServer, startLoginServer } from '../../support/harness/login-server.ts'
import { blocksOf, pipelineOf, readFromRoot } from '../../support/harness/manual.ts'
import { TOOL_PATH } from '../../support/harness/shell.ts'
import { needs } from '../../support/needs.ts'
import { eventually, kubectl, NODE, ok, ROOT, run, start } from '../../support/run.ts'
import { copyOfAction, RUNNER_NODE, startJob } from './github-runner.ts'

const TEST_SCRIPT = '#!/bin/sh\nkubectl get namespaces\n'
const EMPTY_POOL = { scaling: { minReady: 0, maxClusters: 1 } }

/** A job that leaves a Secret, and a custom resource that does not get ready. */
function failingScript(scope = 'Namespaced'): string {
  const schema = { openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } }
  const versions = [{ name: 'v1', served: true, storage: true, schema }]
  const spec = { group: 'shop.example', scope, names: { kind: 'Widget', plural: 'widgets' }, versions }
  const create = (apiVersion: string, kind: string, name: string, rest: object) =>
    `echo '${JSON.stringify({ apiVersion, kind, metadata: { name }, ...rest })}' | kubectl create --validate=false -f -`
  return [
    create('apiextensions.k8s.io/v1', 'CustomResourceDefinition', 'widgets.shop.example', { spec }),
    'kubectl wait --for condition=Established crd/widgets.shop.example',
    create('shop.example/v1', 'Widget', 'blue', { status: { phase: 'Stuck' } }),
    create('v1', 'Secret', 'hunter2', {}),
    'exit 7',
  ].join('\n')
}

function expectReport(dir: string): void {
  const read = (path: string) => readFileSync(join(dir, readdirSync(dir)[0]!, path), 'utf8')
  expect(read('resources/widgets.shop.example.json')).toContain('Stuck')
  expect(JSON.parse(read('bundle.json'))).toMatchObject({ omitted: [], skipped: expect.arrayContaining(['secrets']) })
  expect(read('bundle.json')).not.toContain('hunter2')
}

/** Whether the background process of a lease in this folder runs. */
const isKeptAlive = async (folder: string) => (await run('pgrep', ['-f', `main.js keep ${folder}`])).code === 0

function newFolder(): string {
  const dir = mkdtempSync(join(tmpdir(), 'kobe-action-'))
  onTestFinished(() => rmSync(dir, { recursive: true, force: true }))
  return dir
}

describe.runIf(needs('actionlint'))('actionlint', () => {
  /** It knows the inputs of an action only if that lies in the workflow's repository. */
  async function lint(workflow: string) {
    const dir = copyOfAction(newFolder())
    for (const folder of ['.git', '.github/workflows']) mkdirSync(join(dir, folder), { recursive: true })
    writeFileSync(join(dir, '.github/workflows/test.yml'), workflow.replace(/my-org\/kobe\/?(.*)@main/g, './$1'))
    return await run(actionlintPath(), [], { cwd: dir })
  }
  const workflows = blocksOf('docs/guides/ci-jobs.md')
    .map(({ lines }) => lines.join('\n'))
    .filter((text) => text.includes('runs-on:'))

  test('accepts the workflows of the guide, and would notice a wrong input', async () => {
    expect(workflows).toHaveLength(2)
    for (const workflow of workflows) expect(await lint(workflow)).toEqual({ code: 0, stdout: '', stderr: '' })
    expect((await lint(workflows[0]!.replace('pool:', 'pol:'))).stdout).toContain('input "pol" is not defined')
  })
})

describe.runIf(needs('kubectl', 'action-node'))('without an endpoint', () => {
  test('the action starts a Kobe that a second use and the CLI share, and leaves nothing', async () => {
    const job = await startJob({ inClone: true })
    const warned = { code: 0, log: expect.stringMatching(/^::warning::.*pods are simulated.*Ignored: the token\./m) }
    const refused = { code: 1, log: expect.stringMatching(/^::error::kobe: no endpoint is given/) }
    for (const _use of ['first', 'second']) {
      expect(await job.use({ endpoint: '', 'require-endpoint': 'true' })).toMatchObject(refused)
      expect(await job.use({ endpoint: '', token: 'of-the-team' })).toMatchObject(warned)
    }
    const { log } = await job.run('kubectl get namespaces; kobe list; echo "token: $KOBE_TOKEN"')
    expect(log).toMatch(/kube-system.*Bound.*Bound.*token: \*\*\*/s)
    const state = readdirSync(job.temp)
      .map((name) => join(job.temp, name, 'state', 'up.json'))
      .find(existsSync)!
    const { pid } = JSON.parse(readFileSync(state, 'utf8'))
    // A later step may install another Node.js for the job's own tests.
    job.env['PATH'] = `${dirname(RUNNER_NODE)}:${job.env['PATH']}`
    expect(await job.run('kobe list')).toMatchObject({ code: 0 })
    expect(await job.end()).toMatchObject(Array(4).fill({ code: 0 }))
    expect(readdirSync(job.temp)).toEqual([])
    await eventually('Kobe has ended', 30_000, async () => !existsSync(`/proc/${pid}/exe`))
  })

  test.runIf(RUNNER_NODE !== NODE)('a job with an older Node.js is told which step to add', async () => {
    const job = await startJob({ inClone: true })
    job.env['PATH'] = dirname(RUNNER_NODE)
    const log = expect.stringMatching(/^::error::.*needs Node.js 26.*actions\/setup-node/ms)
    expect(await job.use({ endpoint: '' })).toMatchObject({ code: 1, log })
    expect(await job.end()).toMatchObject([{ code: 0 }])
  })

  test('strict and pool-file shape the cluster, and the post step counts what was simulated and fails for a pod that cannot start', async () => {
    const job = await startJob({ inClone: true })
    const file = join(newFolder(), 'pool.yaml')
    writeFileSync(file, 'kind: ClusterPool\nmetadata: {name: own}\nspec: {size: 1, backend: {embedded: {nodes: 2}}}')
    expect(await job.use({ endpoint: '', strict: 'true', 'pool-file': file })).toMatchObject({ code: 0 })
    const { log } = await job.run(`
      kubectl get nodes
      kubectl run a --image=a --overrides='{"spec": {"serviceAccountName": "absent"}}' 2>&1 || true
      kubectl create job b --image=b
      kubectl wait job/b --for=condition=Complete --timeout=2m
      kubectl create deployment c --image=c:`)
    expect(log).toMatch(/simulated-2.*serviceaccount "absent" not found/s)
    expect(await job.end()).toMatchObject([
      {
        code: 1,
        log: expect.stringMatching(
          /1 Job was only simulated.*::error::kobe: still waiting: .* \(Deployment default\/c\).* released/s,
        ),
      },
    ])
  })
})

describe.runIf(needs('kubectl', 'action-node'))('with a team server', () => {
  let server: LoginServer
  const leaseOf = (id: string) => server.admin.call('getLease', { params: { id } })
  const active = async () =>
    (await server.admin.call('listLeases', { query: { all: 'true' } })).filter(({ phase }) =>
      /Pending|Bound/.test(phase),
    )
  const holderOf = async (id: string | undefined) => (await active()).find((lease) => lease.id === id)
  const newJob = () => startJob({ idToken: (audience) => server.issuer.jobToken(audience) })

  beforeAll(async () => {
    server = await startLoginServer()
    const github = examplePolicy('github', { issuer: server.issuer.url })
    github.spec.rules[0]!.maxExtensions = 20
    await server.add(github)
    await server.add(examplePolicy('gitlab', { issuer: server.issuer.url }))
    // Its only member is leased for good, so every request waits.
    const pool = parse(readFromRoot('examples/pool.yaml'))
    const busy = { ...pool, metadata: { ...pool.metadata, name: 'ci-busy' }, spec: { ...pool.spec, ...EMPTY_POOL } }
    await kubectl(server.kobe.hostKubeconfig, ['create', '-f', '-'], { input: JSON.stringify(busy) })
    await eventually('the pool is known', 30_000, () => server.admin.call('getPool', { params: { name: 'ci-busy' } }))
    await server.kobe.cliOk('lease', 'ci-busy')
  }, 180_000)
  afterAll(() => server[Symbol.asyncDispose]())

  /** Returns the command line of somebody whose rule has these fields. */
  async function person(name: string, rule: object) {
    const metadata = { name, namespace: 'kobe-system' }
    const rules = [{ pools: ['ci-*'], maxTtl: '1h', maxConcurrentLeases: 1, ...rule }]
    const items = [
      { apiVersion: 'v1', kind: 'Secret', metadata, stringData: { token: name } },
      {
        apiVersion: 'kobe.kunobi.ninja/v1alpha1',
        kind: 'AccessPolicy',
        metadata,
        spec: { auth: { token: { secretRef: name } }, rules },
      },
    ]
    await kubectl(server.kobe.hostKubeconfig, ['create', '-f', '-'], {
      input: JSON.stringify({ apiVersion: 'v1', kind: 'List', items }),
    })
    writeFileSync(join(server.kobe.dir, name), name)
    const cli = (...args: string[]) => server.kobe.cli(...args, `--token-file=${name}`)
    await eventually('the policy is known', 30_000, async () => (await cli('list')).code === 0)
    return cli
  }

  test('with-lease reports a failure, also with --local, and a grant opens the bundle after the lease is gone', async () => {
    const { kobe } = server
    const fail = (...flags: string[]) =>
      kobe.cli('with-lease', ...flags, '--', 'env', `PATH=${TOOL_PATH}`, 'sh', '-ec', failingScript('Cluster'))
    const explained = { code: 7, stderr: expect.stringContaining('not ready: widgets.shop.example blue: Stuck') }
    expect(await fail('--local', '--report-dir=local')).toMatchObject(explained)
    expectReport(join(kobe.dir, 'local'))

    const failed = await fail('ci-small', '--diagnostics', '--keep-on-failure=20m')
    expect(failed).toMatchObject(explained)
    const id = /(lease-\w+) is kept until/.exec(failed.stderr)![1]!
    expect(await kobe.cliOk('list')).toContain('Bound (kept)')
    await kubectl(kobe.hostKubeconfig, ['-n', 'kobe-system', 'delete', 'clusterlease', id])
    const [reader, outsider] = await Promise.all([
      person('reader', { leases: ['inspect'] }),
      person('outsider', { leases: ['inspect'], pools: ['other'] }),
    ])
    expect(await outsider('diagnostics', id)).toMatchObject({ code: 4 })
    expect(await reader('diagnostics', id, '--output-dir=stored')).toMatchObject({ code: 0 })
    expectReport(join(kobe.dir, 'stored'))
    await expect.poll(() => kobe.log()).toMatch(/"audit":"lease.inspect".*"what":"diagnostics".*"identity":"reader"/)
  })

  describe('the action', () => {
    test('names the stuck object of a failed job, and keeps the cluster for those with the grant', async () => {
      const job = await newJob()
      const { outputs } = await job.use({ endpoint: server.endpoint, pool: 'ci-small', 'keep-on-failure': '30m' })
      expect(await job.run(failingScript())).toMatchObject({ code: 7 })
      expect((await job.report()).log).toContain('not ready: widgets.shop.example default/blue: Stuck')
      expectReport(join(job.dir, 'kobe-report'))
      const [post] = await job.end({ status: 'failure' })
      const open = /is kept until .*`kobe (.*)`/.exec(post!.log)![1]!.split(' ')

      const [colleague, viewer] = await Promise.all([
        person('colleague', { leases: ['inspect'] }),
        person('viewer', { leases: ['view'] }),
      ])
      expect(await viewer(...open)).toMatchObject({ stderr: expect.stringContaining('does not list `inspect`') })
      expect(await colleague(...open)).toMatchObject({ code: 0 })
      expect(await kubectl(join(server.kobe.dir, 'kept.yaml'), ['get', 'widgets'])).toContain('blue')
      await expect
        .poll(() => server.kobe.log())
        .toMatch(/"audit":"lease.inspect".*"identity":"colleague".*"what":"cluster"/)
      await server.admin.call('releaseLease', { params: { id: outputs['lease-id']! } })
    })

    test("leases twice in the guide's job, by OIDC and by token, and releases both", async () => {
      const job = await newJob()
      writeFileSync(join(job.dir, 'test.sh'), TEST_SCRIPT, { mode: 0o755 })
      const [, action, script] = pipelineOf('GitHub Actions').jobs['team-server'].steps
      const first = await job.use({ ...action.with, pool: 'ci-small', endpoint: server.httpsEndpoint!, ca: server.ca! })
      expect(first, first.log).toMatchObject({ code: 0 })
      expect((await job.run(script.run)).log).toContain('kube-system')
      const second = await job.use({
        endpoint: server.endpoint,
        token: server.token,
        pool: 'ci-small',
        matrix: '{"os":"linux","node":24}',
      })
      expect(await server.kobe.cliOk('list', '--all-users')).toMatch(/test \(linux, 24\) +https:\S+\/runs\/4711/)
      const ids = [first, second].map(({ outputs }) => outputs['lease-id'])
      expect(await Promise.all(ids.map(holderOf))).toMatchObject([
        { requester: 'my-org/shop' },
        { requester: 'local-admin' },
      ])
      expect((await leaseOf(ids[1]!)).metadata).toMatchObject({
        run: 'https://github.example/my-org/shop/actions/runs/4711',
      })
      expect(job.env).toMatchObject({ KUBECONFIG: second.outputs['kubeconfig'], KOBE_LEASE_ID: ids[1] })
      const both = await job.run('KUBECONFIG="$FIRST" ./test.sh; ./test.sh; cat "$FIRST"', {
        FIRST: first.outputs['kubeconfig']!,
      })
      expect(both.log).toMatch(/kube-system.*kube-system.*token: "?\*\*\*/s)
      expect(job.masks).toEqual(expect.arrayContaining([server.token, expect.stringMatching(/^eyJ/)]))

      expect(await job.end({ composite: true })).toMatchObject([{ code: 0 }, { code: 0 }])
      for (const id of ids) await eventually('it is released', 30_000, async () => (await holderOf(id)) === undefined)
      expect(readdirSync(job.temp)).toEqual([])
      const keeps = async () => (await ok('ps', ['-eo', 'args'])).includes(job.temp)
      await eventually('no process is left', 30_000, async () => !(await keeps()))
    })

    test('keeps the lease alive and releases it after its token has expired', async () => {
      // The server allows 30 s for clocks, so each of these is refused after at most 7 s.
      const idToken = (aud: string) => server.issuer.sign({ aud, exp: Math.floor(Date.now() / 1000) - 23 })
      const job = await startJob({ idToken })
      const { outputs, log } = await job.use({ endpoint: server.endpoint, pool: 'ci-small', 'idle-timeout': '20s' })
      const lastUse = async () => (await holderOf(outputs['lease-id']))?.last_heartbeat
      const expiries = () => server.kobe.log().split('"refusal":"token_expired"').length
      const before = expiries()
      await eventually(`a token of the background process expires: ${log}`, 60_000, async () => expiries() > before)
      const then = Date.now()
      await eventually('a heartbeat follows', 60_000, async () => Date.parse((await lastUse()) ?? '') > then)
      expect(await job.end()).toMatchObject([{ code: 0, log: expect.stringMatching(/^kobe: \S+ released\n$/) }])
    })

    test('stops keeping the lease alive when the worker of its job is killed', async () => {
      const job = await newJob()
      const inputs = { INPUT_ENDPOINT: server.endpoint, INPUT_POOL: 'ci-small' }
      const action = `'${NODE}' '${join(ROOT, 'action/generated/main.js')}'`
      const worker = `${action} && touch leased && read <fifo`
      const done = job.run(
        `mkfifo fifo; ln -s /bin/bash Runner.Worker; ./Runner.Worker -c "${worker}" & echo $! >pid; wait $!`,
        inputs,
      )
      await eventually('it has a lease', 60_000, async () => existsSync(join(job.dir, 'leased')))
      expect(await isKeptAlive(job.temp)).toBe(true)
      process.kill(Number(readFileSync(join(job.dir, 'pid'), 'utf8')), 'SIGKILL')
      await eventually('the background process ends', 30_000, async () => !(await isKeptAlive(job.temp)))
      await done
      expect(await job.run(`${action} post "$KOBE_ACTION_FOLDERS"`)).toMatchObject({ code: 0 })
    })

    test.each(['SIGINT', 'SIGKILL'] as const)(
      'shows its place in the queue, and gives it up after %s',
      async (signal) => {
        const job = await newJob()
        const { running, done } = job.begin({ endpoint: server.endpoint, pool: 'ci-busy' })
        const id = await eventually(
          'it waits',
          60_000,
          async () => /(lease-\w+): place 1 in/.exec(running.output())?.[1],
        )
        running.child.kill(signal)
        expect((await done).code).not.toBe(0)
        expect(await job.end()).toMatchObject([{ code: 0, log: expect.stringContaining(`${id} released`) }])
        await eventually('it has left the queue', 30_000, async () => (await holderOf(id)) === undefined)
      },
    )

    test("fails the job when the cluster is lost, and another's text is no command", async () => {
      const job = await newJob()
      const { outputs } = await job.use({ endpoint: server.endpoint, pool: 'ci-small' })
      const query = { reason: 'needed ##[stop-commands]x' }
      await server.admin.call('releaseLease', { params: { id: outputs['lease-id']! }, query })
      const [post] = await job.end()
      expect(post).toMatchObject({ code: 1, log: expect.stringMatching(/^::error::kobe: the cluster was lost/m) })
      expect(post!.log).not.toContain('##[')
    })

    test.each<[Record<string, string>, string]>([
      [{ audience: 'vault', pool: 'ci-small' }, 'The token is for another audience'],
      [{}, 'no pool is given; why: you may use: ci-busy, ci-small'],
      [{ 'wait-timeout': 'soon' }, 'wait-timeout soon is not a duration'],
      [{ pool: 'ci-busy', 'wait-timeout': '1s' }, 'was not ready in time'],
    ])('fails with the cause for %j, and its post step does not', async (inputs, cause) => {
      const job = await newJob()
      expect(await job.use({ endpoint: server.endpoint, ...inputs })).toMatchObject({
        code: 1,
        log: expect.stringContaining(cause),
      })
      expect(await job.end()).toMatchObject([{ code: 0 }])
    })

    test("names the missing permission, and does not send another server's token instead", async () => {
      const job = await startJob()
      Object.assign(job.env, { KOBE_ENDPOINT: server.httpsEndpoint, KOBE_TOKEN: server.token })
      expect((await job.use({ endpoint: server.endpoint })).log).toContain('id-token: write')
    })
  })

  describe('the GitLab template', () => {
    const template = parse(readFromRoot('action/gitlab-ci.yml'))['.kobe']
    const guide = pipelineOf('GitLab CI')['team-server']
    let repository: string
    beforeAll(async () => {
      repository = join(server.kobe.dir, 'repository')
      for (const path of ['action', 'package.json'])
        cpSync(join(ROOT, path), join(repository, path), { recursive: true })
      const commit = 'git init -q && git add . && git -c user.name=t -c user.email=t@example.com commit -qm t'
      await ok('sh', ['-c', commit], { cwd: repository })
    })

    /** Stands in for gitlab-runner, whose shells/bash.go frames `before_script` with `script`, and `after_script`, like this. */
    async function newGitlabJob(variables: Record<string, string> = {}) {
      const project = join(newFolder(), 'shop')
      mkdirSync(project)
      writeFileSync(join(project, 'test.sh'), TEST_SCRIPT, { mode: 0o755 })
      const claims = { repository_owner: undefined, namespace_path: 'my-group', project_path: 'my-group/shop' }
      const env = {
        ...server.kobe.env,
        ...{ ...guide.variables, KOBE_POOL: 'ci-small' },
        ...{ PATH: TOOL_PATH, GITHUB_ACTIONS: '', CI_PROJECT_DIR: project, CI_JOB_ID: '4711' },
        ...{ KOBE_REPOSITORY: `file://${repository}`, KOBE_ENDPOINT: server.endpoint, ...variables },
        KOBE_ID_TOKEN: await server.issuer.sign({ ...claims, aud: template.id_tokens.KOBE_ID_TOKEN.aud }),
      }
      const frame = `set -o pipefail; set -o errexit; (trap 'exit 1' TERM; eval "$1") < /dev/null`
      const shell = (lines: string[]) =>
        start('setsid', ['bash', '-c', frame, '-', lines.join('\n')], { cwd: project, env })
      return {
        project,
        script: (...lines: string[]) => shell([...template.before_script, ...lines]),
        async afterScript() {
          expect(await shell(template.after_script).exited).toBe(0)
          expect(readdirSync(`${project}.tmp`)).toEqual([])
        },
      }
    }

    test("runs the guide's job as its project, keeps the script's exit code, reports, and releases", async () => {
      const job = await newGitlabJob()
      const script = job.script(...guide.script, failingScript())
      expect([await script.exited, script.output()]).toEqual([
        7,
        expect.stringMatching(/kube-system.*blue: Stuck.* released/s),
      ])
      expectReport(join(job.project, guide.artifacts.paths[0]))
      expect(server.kobe.log()).toMatch(/"audit":"lease.create".*"identity":"my-group\/shop"/)
      await job.afterScript()
    })

    test.each([
      ['true', ['test.sh']],
      ['kill $BASHPID', ['kobe-report', 'test.sh']],
    ])('keeps no cluster after the script `%s`, and leaves %j', async (line, files) => {
      const job = await newGitlabJob({ KOBE_KEEP_ON_FAILURE: '5m' })
      const script = job.script(line)
      await script.exited
      expect([script.output(), readdirSync(job.project)]).toEqual([expect.stringContaining(' released'), files])
    })

    test('fails a job whose cluster was lost, although its script succeeded', async () => {
      const script = (await newGitlabJob()).script(`KOBE_TOKEN=${server.token} kobe release "$KOBE_LEASE_ID"`)
      expect([await script.exited, script.output()]).toEqual([1, expect.stringContaining('the cluster was lost')])
    })

    test('stops keeping the lease alive when the job is killed', async () => {
      const job = await newGitlabJob()
      const script = job.script('echo "script has begun"', 'tail -f /dev/null')
      await eventually('it has a lease', 60_000, async () => script.output().includes('script has begun'))
      expect(await isKeptAlive(job.project)).toBe(true)
      process.kill(-script.pid, 'SIGKILL')
      await eventually('the background process ends', 30_000, async () => !(await isKeptAlive(job.project)))
      await job.afterScript()
    })

    test('releases in after_script when the job is killed while it waits', async () => {
      const job = await newGitlabJob({ KOBE_POOL: 'ci-busy' })
      const script = job.script(...guide.script)
      const id = await eventually('it waits', 60_000, async () => /(lease-\w+): place 1 in/.exec(script.output())?.[1])
      process.kill(-script.pid, 'SIGKILL')
      await script.exited
      await job.afterScript()
      await eventually('it has left the queue', 30_000, async () => (await holderOf(id)) === undefined)
    })
  })
})
