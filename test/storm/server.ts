/** An API server in a process of its own, seen from its parent. */

import { type ChildProcess, fork } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { COMPILE_CACHE } from '../../scripts/tests/tiers.ts'
import type { ControlPlaneOptions, Pki } from '../../src/embedded-kubernetes/control-plane/index.ts'
import type { Defect } from './defects.ts'
import type { Answer, Order } from './server-orders.ts'

export const TOKEN = 'storm'

export interface ServerOptions {
  readonly pki: Pki
  readonly storage: ControlPlaneOptions['storage']
  readonly defect?: Defect
}

export type Opening =
  | { readonly url: string }
  /** The error if it did not start. The code is `Silent` if it did not reply in time, and `Died` if its process exited. */
  | { readonly refused: string; readonly code: string }

/** The milliseconds that a thread spent running, and waiting for a CPU. */
export interface ThreadTime {
  readonly ran: number
  readonly waited: number
}

/** Returns the times of the thread that serves requests, or undefined on systems other than Linux. */
export function mainThreadOf(pid: number): ThreadTime | undefined {
  const text = readProc(pid, `task/${pid}/schedstat`)
  const [ran = 0, waited = 0] = (text ?? '').split(' ').map(Number)
  return text === undefined ? undefined : { ran: ran / 1e6, waited: waited / 1e6 }
}

function readProc(pid: number, file: string): string | undefined {
  try {
    return readFileSync(`/proc/${pid}/${file}`, 'utf8')
  } catch {
    return undefined
  }
}

export class ServerProcess {
  /** The errors passed to the server's `onError`. */
  readonly reported: string[] = []
  readonly #child: ChildProcess
  readonly #exited: Promise<unknown>
  #answered: (answer: Answer) => void = () => undefined

  constructor() {
    this.#child = fork(join(import.meta.dirname, 'server-process.ts'), {
      env: { ...process.env, NODE_COMPILE_CACHE: COMPILE_CACHE },
      execArgv: ['--expose-gc'],
    })
    this.#exited = once(this.#child, 'exit')
    // A hung child would not notice that the parent has exited. This must run before other listeners, which remove its folder.
    const end = (): boolean => this.#child.kill('SIGKILL')
    process.prependListener('exit', end)
    this.#child.on('exit', () => process.off('exit', end))
    this.#child.on('message', (answer: Answer) => {
      if ('reported' in answer) this.reported.push(answer.reported)
      else this.#answered(answer)
    })
  }

  get pid(): number {
    return this.#child.pid ?? 0
  }

  async open({ pki, storage, defect }: ServerOptions, withinMs = 60_000): Promise<Opening> {
    const options = {
      storage,
      tls: { cert: pki.servingCert, key: pki.servingKey },
      clientCa: pki.caCert,
      webhooks: { allow: ['127.0.0.1'] },
      tokens: [{ token: TOKEN, user: 'storm', groups: ['system:masters'] }],
    }
    const answer = await this.#ask({ do: 'open', options, ...(defect === undefined ? {} : { defect }) }, withinMs)
    return 'url' in answer || 'refused' in answer ? answer : { refused: 'it answered something else', code: 'none' }
  }

  /** Resolves to its URL. @throws when it refuses to start. */
  async start(options: ServerOptions): Promise<string> {
    const opening = await this.open(options)
    if ('refused' in opening) throw new Error(`the API server did not start: ${opening.refused}`)
    return opening.url
  }

  /** Stops the server gracefully, as a user would. */
  async close(): Promise<void> {
    await this.#ask({ do: 'close' }, 30_000)
  }

  /** Heap and buffers that are in use after a full garbage collection. */
  async liveMiB(): Promise<number> {
    const answer = await this.#ask({ do: 'measure' }, 60_000)
    if (!('liveBytes' in answer)) throw new Error(`the server did not report its memory: ${JSON.stringify(answer)}`)
    return answer.liveBytes / 2 ** 20
  }

  /** `kill -9`. */
  async kill(): Promise<void> {
    this.#child.kill('SIGKILL')
    await this.#exited
  }

  mainThread(): ThreadTime | undefined {
    return mainThreadOf(this.pid)
  }

  /** Returns the current and peak memory in MiB. */
  memory(): { readonly now: number; readonly peak: number } {
    const status = readProc(this.pid, 'status') ?? ''
    const field = (name: string) => Number(new RegExp(`^${name}:\\s+(\\d+)`, 'm').exec(status)?.[1] ?? 0) / 1024
    return { now: field('VmRSS'), peak: field('VmHWM') }
  }

  async #ask(order: Order, withinMs: number): Promise<Answer> {
    const { promise, resolve } = Promise.withResolvers<Answer>()
    this.#answered = resolve
    const timer = setTimeout(() => resolve({ refused: `no answer within ${withinMs} ms`, code: 'Silent' }), withinMs)
    const died = this.#exited.then((): Answer => ({ refused: 'its process ended', code: 'Died' }))
    this.#child.send(order)
    return await Promise.race([promise, died]).finally(() => clearTimeout(timer))
  }
}
