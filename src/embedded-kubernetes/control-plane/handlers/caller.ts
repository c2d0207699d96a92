/** Describes the client of a request to admission: its user, its options and how to send it a warning. */
import type { Caller } from '../admission/chain.ts'
import type { JsonObject } from '../schema/json.ts'
import { warningHeaders } from '../server/warning-headers.ts'
import type { ApiRequest } from './api-request.ts'

const META = 'meta.k8s.io/v1'

/** `deleteOptions` is needed for a DELETE only. */
export function callerOf(request: ApiRequest, deleteOptions?: () => JsonObject): Caller {
  return {
    chain: request.admission,
    user: request.user,
    subresource: request.subresource ?? '',
    options(operation) {
      if (operation === 'CONNECT') return undefined
      if (operation === 'DELETE') return { kind: 'DeleteOptions', apiVersion: META, ...deleteOptions?.() }
      const kind = operation === 'CREATE' ? 'CreateOptions' : 'UpdateOptions'
      return { kind, apiVersion: META, ...writeOptions(request.query) }
    },
    warn: (text) => warn(request.response, text),
  }
}

function writeOptions(query: URLSearchParams): JsonObject {
  const options: JsonObject = query.getAll('dryRun').includes('All') ? { dryRun: ['All'] } : {}
  for (const name of ['fieldManager', 'fieldValidation']) if (query.get(name)) options[name] = query.get(name)
  return options
}

/** Adds a `Warning` header to the response immediately, so that an error response carries it too. */
export function warn(response: ApiRequest['response'], text: string): void {
  if (text === '' || response.headersSent) return
  const known = response.getHeader('Warning')
  response.setHeader('Warning', [...new Set(warningHeaders([text], Array.isArray(known) ? known : []))])
}
