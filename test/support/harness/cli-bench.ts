/** Runs the CLI in this process, in its own folder, against a server with scripted responses. */

import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { CliIo } from '../../../src/cli/cli-io.ts'
import { runCli } from '../../../src/cli/program.ts'
import { ClientClock } from '../fakes/client-clock.ts'
import {
  type ScriptedAnswer,
  type ScriptedRequest,
  type ScriptedServer,
  sendJson,
  startScriptedServer,
} from '../fakes/scripted-server.ts'

export interface CliResult {
  readonly code: number
  readonly stdout: string
  readonly stderr: string
}

export interface CliBench extends AsyncDisposable {
  readonly dir: string
  readonly server: ScriptedServer
  /** Responses by method and path, such as `GET /v1/pools`. A test may change them at any time. */
  readonly answers: Record<string, ScriptedAnswer>
  /** Abort this to simulate Ctrl-C. A test that continues afterwards must assign a new controller. */
  interrupt: AbortController
  kobe(...argv: string[]): Promise<CliResult>
  kobeWith(io: Partial<CliIo>, ...argv: string[]): Promise<CliResult>
  /** Returns the requests received so far with this method and path. */
  sent(line: string): ScriptedRequest[]
  /** Returns the body of the first request with this method and path. */
  bodyOf(line: string): Readonly<Record<string, unknown>>
}

const NOTHING = { error: 'No such path', reason: 'route_not_found' }

export async function startCliBench(answers: Record<string, ScriptedAnswer>): Promise<CliBench> {
  const dir = mkdtempSync(join(tmpdir(), 'kobe-cli-'))
  const server = await startScriptedServer((request, response) =>
    (answers[`${request.method} ${request.path}`] ?? json(404, NOTHING))(request, response),
  )
  const sent = (line: string) => server.requests.filter(({ method, path }) => `${method} ${path}` === line)
  const kobeWith = async (io: Partial<CliIo>, ...argv: string[]) => {
    let stdout = ''
    let stderr = ''
    const code = await runCli({
      argv,
      env: { HOME: dir, KOBE_ENDPOINT: server.url, KOBE_TOKEN: 'api-secret' },
      cwd: dir,
      stdout: { write: (text) => (stdout += text) },
      stderr: { write: (text) => (stderr += text) },
      signal: bench.interrupt.signal,
      clock: new ClientClock(),
      ...io,
    })
    return { code, stdout, stderr }
  }
  const bench: CliBench = {
    dir,
    server,
    answers,
    interrupt: new AbortController(),
    kobe: (...argv) => kobeWith({}, ...argv),
    kobeWith,
    sent,
    bodyOf: (line) => JSON.parse(sent(line)[0]?.body ?? 'null'),
    async [Symbol.asyncDispose]() {
      await server.close()
      rmSync(dir, { recursive: true, force: true })
    },
  }
  return bench
}

export const json =
  (status: number, body: unknown): ScriptedAnswer =>
  (_, response) =>
    sendJson(response, status, body)

/** Uses these responses in order, one per request, and then repeats the last one. */
export function inTurn(...turns: ScriptedAnswer[]): ScriptedAnswer {
  return (request, response) => (turns.length > 1 ? turns.shift() : turns[0])?.(request, response)
}
