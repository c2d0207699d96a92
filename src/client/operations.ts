/** Types the operations of the HTTP API and builds their requests. The web page imports this file too, so it must not use Node.js. */
import type { Operations } from './generated/api.ts'
import { ROUTES } from './generated/routes.ts'

export type OperationId = keyof Operations
/** An operation's input: path `params`, `query` and `body`, as applicable. */
export type Input<Id extends OperationId> = Omit<Operations[Id], 'answer'>
/** An operation's response; undefined if it has no JSON body. */
export type Answer<Id extends OperationId> = Operations[Id] extends { answer: infer A } ? A : undefined

interface RequestParts {
  readonly params?: Readonly<Record<string, string>>
  readonly query?: Readonly<Record<string, string | undefined>>
  readonly body?: unknown
}

export function requestOf(id: OperationId, { params, query, body }: RequestParts) {
  const { method, path } = ROUTES[id]
  return { method, path: pathOf(path, params, query), body }
}

function pathOf(template: string, params: RequestParts['params'] = {}, query: RequestParts['query'] = {}): string {
  const path = template.replaceAll(/\{(\w+)\}/g, (_, name: string) => encodeURIComponent(params[name] ?? ''))
  const given = Object.entries(query).filter((entry): entry is [string, string] => entry[1] !== undefined)
  return given.length === 0 ? path : `${path}?${new URLSearchParams(given)}`
}
