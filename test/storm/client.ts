/** A plain client with one keep-alive connection. It never retries, so the outcome of a request without a response is unknown. */
import { Client } from 'undici'
import type { KubeObject } from '../../src/api/resource.ts'
import { createLineSplitter } from '../../src/kube/client/watch-stream.ts'
import { TOKEN } from './server.ts'

export interface Reply {
  readonly status: number
  readonly text: string
}

export interface Sent {
  readonly body?: string | Buffer | undefined
  readonly headers?: Readonly<Record<string, string>> | undefined
}

export type Method = 'GET' | 'POST' | 'PUT' | 'PATCH' | 'DELETE'

export interface List {
  readonly revision: number
  readonly items: readonly KubeObject[]
}

export class StormClient {
  readonly #client: Client

  constructor(url: string, ca: string) {
    // Timeouts are disabled so that long waits can be observed.
    this.#client = new Client(url, { connect: { ca }, headersTimeout: 0, bodyTimeout: 0 })
  }

  /** @throws if no complete response arrives. */
  async send(method: Method, path: string, sent: Sent = {}): Promise<Reply> {
    const { statusCode, body } = await this.#request(method, path, sent)
    return { status: statusCode, text: await body.text() }
  }

  /** Reads and discards the response. Resolves to its status and size. */
  async discard(method: Method, path: string, sent: Sent): Promise<{ status: number; bytes: number }> {
    const { statusCode, body } = await this.#request(method, path, sent)
    let bytes = 0
    for await (const chunk of body) bytes += (chunk as Buffer).length
    return { status: statusCode, bytes }
  }

  /** @throws unless the request succeeds. */
  async require(method: Method, path: string, sent: Sent = {}): Promise<string> {
    const { status, text } = await this.send(method, path, sent)
    if (status >= 300) throw new Error(`${method} ${path} was answered ${status}: ${text.slice(0, 300)}`)
    return text
  }

  /** The lines of a watch until it ends. @throws when its connection is cut. */
  async *watch(path: string): AsyncGenerator<string> {
    const { body } = await this.#request('GET', path, {})
    const splitter = createLineSplitter()
    for await (const chunk of body) yield* splitter.push(chunk as Buffer)
  }

  /** Lists objects with the type set on each one, as in watch events. */
  async list(path: string): Promise<List> {
    const { status, text } = await this.send('GET', path)
    if (status !== 200) throw new Error(`the list of ${path} was answered ${status}: ${text.slice(0, 300)}`)
    const { apiVersion, kind, metadata, items } = JSON.parse(text)
    const type = { apiVersion, kind: kind.replace(/List$/, '') }
    return {
      revision: Number(metadata.resourceVersion),
      items: items.map((object: KubeObject) => ({ ...type, ...object })),
    }
  }

  /** Aborts the requests in flight. */
  close(): Promise<void> {
    return this.#client.destroy()
  }

  #request(method: Method, path: string, { body, headers }: Sent) {
    return this.#client.request({
      method,
      path,
      headers: { authorization: `Bearer ${TOKEN}`, 'content-type': 'application/json', ...headers },
      ...(body === undefined ? {} : { body }),
    })
  }
}
