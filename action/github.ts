/** GitHub's runner: inputs and state come as variables, results go to files, and commands to stdout. */
import { randomUUID } from 'node:crypto'
import { appendFileSync, existsSync } from 'node:fs'
import { isRecord } from '../src/base/is-record.ts'
import { parseJson } from '../src/base/parse-json.ts'
import { KobeError } from '../src/client/errors.ts'
import { contentOf } from '../src/client/save-file.ts'
import { type Credentials, exchange } from '../src/client/transport.ts'
import type { Variables } from '../src/config.ts'
import { logLine, type Runner } from './runner.ts'

/** GitHub's tokens last five minutes. */
const TOKEN_REUSE_MS = 120_000

function command(name: string, value: string): void {
  const escaped = value.replace(/[%\r\n]/g, encodeURIComponent)
  process.stdout.write(`::${name}::${escaped}\n`)
}

/** The folders of the job's uses that have not ended, oldest first. */
export const jobFolders = (env: Variables): string[] =>
  (env['KOBE_ACTION_FOLDERS'] ?? '').split('\n').filter(existsSync)

export function githubRunner(env: Variables): Runner {
  const input = (name: string) => env[`INPUT_${name.toUpperCase()}`]?.trim() || undefined
  const append = (file: string, text: string) => appendFileSync(env[file] ?? '', text)
  const assign = (file: string, values: object): void => {
    const end = randomUUID()
    for (const [name, value] of Object.entries(values)) append(file, `${name}<<${end}\n${value}\n${end}\n`)
  }
  const folders = jobFolders(env)
  const own = env['STATE_folder'] || undefined
  return {
    input,
    credentials: (audience = 'kobe') => jobCredentials(env, audience),
    reportDir: undefined,
    hasIdToken: Boolean(env['ACTIONS_ID_TOKEN_REQUEST_URL']),
    jobPid: workerPid(),
    metadata: {
      run: `${env['GITHUB_SERVER_URL']}/${env['GITHUB_REPOSITORY']}/actions/runs/${env['GITHUB_RUN_ID']}`,
      job: jobName(env['GITHUB_JOB'] ?? '', parseJson(input('matrix') ?? '')),
      commit: env['GITHUB_SHA'] ?? '',
    },
    // Inside a composite action, every post step may get the state of the last use. Each then takes the newest folder that is left.
    savedFolder: own === undefined || existsSync(own) ? own : (folders.at(-1) ?? own),
    temporaryFolder: env['RUNNER_TEMP'],
    saveFolder(folder) {
      assign('GITHUB_STATE', { folder })
      assign('GITHUB_ENV', { KOBE_ACTION_FOLDERS: [...folders, folder].join('\n') })
    },
    mask: (secret) => command('add-mask', secret),
    publish(_folder, { variables, outputs, path }) {
      assign('GITHUB_ENV', variables)
      assign('GITHUB_OUTPUT', outputs)
      if (path !== undefined) append('GITHUB_PATH', `${path}\n`)
    },
    report(level, text) {
      if (level === 'info') process.stdout.write(`${logLine(text)}\n`)
      else command(level, logLine(text))
    },
  }
}

/** The runner starts one worker for each job. Any other parent, as in a container, may end with the step. */
const workerPid = (): number | undefined =>
  contentOf(`/proc/${process.ppid}/comm`)?.toString() === 'Runner.Worker\n' ? process.ppid : undefined

/** Such as `test (ubuntu, 24)`, as GitHub names the jobs of a matrix. */
function jobName(job: string, matrix: unknown): string {
  const leaves = (value: unknown): unknown[] =>
    typeof value === 'object' ? Object.values(value ?? {}).flatMap(leaves) : [value]
  return isRecord(matrix) ? `${job} (${leaves(matrix).join(', ').slice(0, 100)})` : job
}

function jobCredentials(env: Variables, audience: string): Credentials {
  const address = env['ACTIONS_ID_TOKEN_REQUEST_URL']
  const token = env['ACTIONS_ID_TOKEN_REQUEST_TOKEN']
  if (!address || !token) {
    throw new KobeError('config', 'the job has no OIDC token', {
      why: 'it lacks the permission, or runs for a pull request from a fork',
      fix: 'give it `permissions: {id-token: write}`, or set the input `token`',
    })
  }
  const url = new URL(address)
  url.searchParams.set('audience', audience)
  let last: { readonly header: string; readonly at: number } | undefined
  return {
    fix: `an AccessPolicy needs GitHub as its issuer, the audience ${audience}, and a rule for this repository`,
    async authorize() {
      if (last === undefined || Date.now() - last.at > TOKEN_REUSE_MS)
        last = { header: `Bearer ${await requestToken(url, token)}`, at: Date.now() }
      return last.header
    },
    async renew() {
      last = undefined
      return true
    },
  }
}

async function requestToken(url: URL, token: string): Promise<string> {
  const fail = (why: string | undefined): never => {
    // Kobe itself has received nothing, so every request may be repeated.
    throw new KobeError('unreachable', "cannot get the job's OIDC token from GitHub", {
      why,
      cause: { connected: false },
    })
  }
  const request = { method: 'GET', path: `./${url.pathname.slice(1)}${url.search}`, timeoutMs: 15_000 }
  const target = { endpoint: url.origin, token, source: 'ACTIONS_ID_TOKEN_REQUEST_URL' }
  const { status, body } = await exchange(target, request).catch((error: KobeError) => fail(error.why))
  const value = isRecord(body) && typeof body['value'] === 'string' ? body['value'] : fail(`it answers ${status}`)
  command('add-mask', value)
  return value
}
