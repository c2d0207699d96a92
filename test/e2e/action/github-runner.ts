/**
 * A stand-in for GitHub's runner, after its reference of workflow commands and of cancellation, and the OIDC client of
 * actions/toolkit: variables for inputs and state, files for results, and post steps in reverse order.
 */
import { once } from 'node:events'
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { delimiter, dirname, join } from 'node:path'
import { onTestFinished } from 'vitest'
import { parse } from 'yaml'
import { npmPackageDir } from '../../../scripts/assets/npm-tarball.ts'
import { ACTION_NODE, HAS_ACTION_NODE } from '../../../scripts/assets/other-systems.ts'
import { readFromRoot } from '../../support/harness/manual.ts'
import { KUBECTL, NODE, ROOT, type Running, start } from '../../support/run.ts'

type Values = Record<string, string>
const ACTION: { inputs: Values; outputs: Values; runs: Values } = parse(readFromRoot('action.yml'))

/** The Node.js that starts the action. A test file that starts a job needs the tool `action-node`. */
export const RUNNER_NODE = HAS_ACTION_NODE ? join(npmPackageDir(ACTION_NODE), 'bin', 'node') : NODE

interface StepResult {
  readonly code: number
  /** What the runner would show: without `add-mask` commands, and with their values replaced. */
  readonly log: string
  readonly outputs: Values
}

interface JobOptions {
  /** Issues the job's OIDC tokens. Without it, the job lacks the permission `id-token: write`. */
  readonly idToken?: (audience: string) => Promise<string>
  /** Runs the action from this clone. By default it runs from a copy that has nothing installed. */
  readonly inClone?: boolean
}

export async function startJob({ idToken, inClone = false }: JobOptions = {}) {
  const dir = mkdtempSync(join(tmpdir(), 'kobe-job-'))
  const temp = join(dir, 'temp')
  mkdirSync(temp)
  const root = inClone ? ROOT : copyOfAction(join(dir, 'action'))
  const env: Values = {
    ...{ HOME: dir, XDG_CONFIG_HOME: '', KOBE_ENDPOINT: '', KOBE_TOKEN: '', KUBECONFIG: join(dir, 'none') },
    ...{ GITHUB_ACTIONS: 'true', RUNNER_TEMP: temp, GITHUB_SERVER_URL: 'https://github.example', GITHUB_JOB: 'test' },
    ...{ GITHUB_REPOSITORY: 'my-org/shop', GITHUB_RUN_ID: '4711', GITHUB_SHA: 'c0ffee' },
    PATH: [dirname(KUBECTL), dirname(NODE), '/usr/bin', '/bin'].join(delimiter),
    ...(idToken ? await serveTokens(idToken) : { ACTIONS_ID_TOKEN_REQUEST_URL: '' }),
  }
  const masks: string[] = []
  const posts: Values[] = []

  function step(program: string, args: readonly string[], variables: Values = {}) {
    const files = mkdtempSync(join(dir, 'step-'))
    const names = ['GITHUB_ENV', 'GITHUB_OUTPUT', 'GITHUB_STATE', 'GITHUB_PATH']
    for (const name of names) writeFileSync(join(files, name), '')
    const paths = Object.fromEntries(names.map((name) => [name, join(files, name)]))
    const running = start(program, args, { cwd: dir, env: { ...env, ...variables, ...paths } })
    const read = (name: string) => readFileSync(join(files, name), 'utf8')
    const done = running.exited.then((code) => {
      Object.assign(env, assignments(read('GITHUB_ENV')))
      env['PATH'] = [...read('GITHUB_PATH').split('\n').filter(Boolean), env['PATH']].join(delimiter)
      masks.push(...(running.output().match(/(?<=^::add-mask::).+/gm) ?? []))
      const shown = running.output().replace(/^::add-mask::.*\n/gm, '')
      const log = masks.reduce((text, mask) => text.replaceAll(mask, '***'), shown)
      return { code, log, outputs: assignments(read('GITHUB_OUTPUT')), state: assignments(read('GITHUB_STATE')) }
    })
    return { running, done }
  }

  const job = {
    dir,
    temp,
    env,
    masks,
    begin(inputs: Values = {}): { running: Running; done: Promise<StepResult> } {
      for (const name of Object.keys(inputs)) if (!(name in ACTION.inputs)) throw new Error(`no input ${name}`)
      const given = Object.fromEntries(
        Object.keys(ACTION.inputs).map((name) => [`INPUT_${name.toUpperCase()}`, String(inputs[name] ?? '')]),
      )
      const { running, done } = step(RUNNER_NODE, [join(root, ACTION.runs['main']!)], given)
      const recorded = done.then((result) => {
        const state = Object.entries(result.state).map(([name, value]) => [`STATE_${name}`, value])
        posts.push({ ...given, ...Object.fromEntries(state) })
        for (const name of Object.keys(result.outputs))
          if (!(name in ACTION.outputs)) throw new Error(`no output ${name}`)
        return result
      })
      return { running, done: recorded }
    },
    report(): Promise<StepResult> {
      const { runs, inputs } = parse(readFromRoot('action/report/action.yml'))
      return step(RUNNER_NODE, [join(root, 'action/report', runs.main)], {
        'INPUT_REPORT-DIR': inputs['report-dir'].default,
      }).done
    },
    use: (inputs: Values = {}) => job.begin(inputs).done,
    run: (script: string, variables: Values = {}): Promise<StepResult> => step('bash', ['-ec', script], variables).done,
    /** In a composite action, the runner can give every post step the state of the last use. */
    async end({ composite = false, status = 'success' } = {}): Promise<StepResult[]> {
      if (composite) posts.fill(posts.at(-1)!)
      const results: StepResult[] = []
      for (const variables of posts.splice(0).reverse())
        results.push(
          await step(RUNNER_NODE, [join(root, ACTION.runs['post']!)], { ...variables, 'INPUT_JOB-STATUS': status })
            .done,
        )
      return results
    },
  }
  onTestFinished(async () => {
    await job.end()
    rmSync(dir, { recursive: true, force: true })
  })
  return job
}

export function copyOfAction(folder: string): string {
  for (const path of ['action.yml', 'action', 'package.json'])
    cpSync(join(ROOT, path), join(folder, path), { recursive: true })
  return folder
}

const assignments = (text: string): Values =>
  Object.fromEntries([...text.matchAll(/^([\w-]+)<<(.+)\n([\s\S]*?)\n\2$/gm)].map(([, name, , value]) => [name, value]))

async function serveTokens(idToken: (audience: string) => Promise<string>): Promise<Values> {
  const [path, secret] = ['/12//idtoken/job?api-version=2.0', 'request-token']
  const server = createServer(({ url = '', headers }, response) => {
    const isOurs = url.startsWith(`${path}&audience=`) && headers.authorization === `Bearer ${secret}`
    const token = isOurs ? idToken(decodeURIComponent(url.split('audience=')[1]!)) : Promise.reject()
    token.then(
      (value) => response.end(JSON.stringify({ value })),
      () => response.writeHead(403).end(),
    )
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => server.close().closeAllConnections())
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}${path}`
  return { ACTIONS_ID_TOKEN_REQUEST_URL: url, ACTIONS_ID_TOKEN_REQUEST_TOKEN: secret }
}
