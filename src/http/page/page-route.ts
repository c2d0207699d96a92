/** Serves the web page. It is a single HTML document, so a browser can never mix files from replicas of different versions. */
import { hash } from 'node:crypto'
import { gzipSync } from 'node:zlib'
import type { FastifyInstance } from 'fastify'
import type { RouteDeps } from '../server/route-deps.ts'

const NOT_BUILT = 'The web page is not built. In a clone, `npm start` builds it.\n'

const content = (type: string, description: string) => ({
  description,
  content: { [type]: { schema: { type: 'string' } } },
})
const SCHEMA = {
  tags: ['status'],
  operationId: 'getPage',
  summary: 'The web page',
  response: {
    200: content('text/html', 'The page, which asks for a credential itself.'),
    304: { type: 'null', description: 'The page matches `If-None-Match`.' },
    404: content('text/plain', 'The page of this clone is not built.'),
  },
}

export function pageRoute(app: FastifyInstance, { deps }: RouteDeps): void {
  let page: ReturnType<typeof prepare> | undefined
  app.get('/', { schema: SCHEMA }, async ({ headers }, reply) => {
    if (page === undefined) {
      const html = await deps.readPage?.()
      if (html === undefined) return reply.status(404).type('text/plain').send(NOT_BUILT)
      page = prepare(html)
    }
    reply.headers(page.headers)
    if (headers['if-none-match'] === page.headers.etag) return reply.status(304).send()
    if (!/\bgzip\b(?!;\s*q=0(\.0*)?\s*(,|$))/.test(headers['accept-encoding'] ?? '')) return reply.send(page.html)
    return reply.header('content-encoding', 'gzip').send(page.compressed)
  })
}

function prepare(html: string) {
  const allowed = (tag: string): string => {
    const content = new RegExp(`<${tag}[^>]*>(.*?)</${tag}>`, 's').exec(html)?.[1] ?? ''
    return `'sha256-${hash('sha256', content, 'base64')}'`
  }
  const policy = [
    "default-src 'none'",
    `script-src ${allowed('script')}`,
    `style-src ${allowed('style')}`,
    'img-src data:',
    "connect-src 'self'",
    "base-uri 'none'",
    "form-action 'none'",
    "frame-ancestors 'none'",
    "require-trusted-types-for 'script'",
    "trusted-types 'none'",
  ]
  const headers = {
    'content-type': 'text/html; charset=utf-8',
    'content-security-policy': policy.join('; '),
    'cross-origin-opener-policy': 'same-origin',
    'referrer-policy': 'no-referrer',
    'x-content-type-options': 'nosniff',
    'cache-control': 'no-cache',
    vary: 'accept-encoding',
    etag: `W/"${hash('sha256', html, 'base64url')}"`,
  }
  return { html, compressed: gzipSync(html), headers }
}
