import type { IncomingHttpHeaders } from 'node:http'

/** Reports whether a request with these headers has a body. */
export function announcesBody(headers: IncomingHttpHeaders): boolean {
  return headers['transfer-encoding'] !== undefined || Number(headers['content-length'] ?? 0) > 0
}
