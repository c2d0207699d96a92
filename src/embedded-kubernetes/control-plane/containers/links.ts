/**
 * Rewrites the redirects and HTML links in a proxied pod's responses so that they stay under the path of the proxy, as
 * kube-apiserver does.
 */
import type { IncomingMessage } from 'node:http'
import { pipeline } from 'node:stream'
import { constants, createGunzip } from 'node:zlib'
import type { Answer } from '../../../net/relay.ts'

export interface Proxied {
  /** The URL path of the proxy, without a trailing slash. */
  readonly prefix: string
  /** The `host:port` at which the proxy called the pod. */
  readonly authority: string
}

/** The size of the largest page whose links are rewritten. Rewriting needs the whole page in memory, so a larger page keeps its links. */
const MAX_PAGE_BYTES = 4 << 20

/** The HTML attributes that contain a URL, each with the elements on which it does. */
const LINKS = new Map(
  Object.entries({
    href: 'a area base link',
    src: 'audio embed frame iframe img input script source video',
    action: 'form',
    formaction: 'button input',
    cite: 'blockquote del ins q',
    longdesc: 'frame iframe img',
    usemap: 'img input object',
    codebase: 'applet object',
    classid: 'object',
    data: 'object',
    poster: 'video',
    background: 'body',
    icon: 'command',
    manifest: 'html',
    profile: 'head',
  }).map(([attribute, elements]) => [attribute, elements.split(' ')]),
)

/**
 * Matches an HTML comment, an element whose content is not markup, or a start tag. An unterminated one matches to the
 * end of the page, so that no text is scanned twice.
 */
const MARKUP = /<!--.*?(?:-->|$)|<(script|style|textarea|title)(\s[^>]*|(?=>)).*?(?:<\/\1|$)|<([a-z][^\s/>]*)([^>]*)/gis
const ATTRIBUTE = /([^\s=/]+)(?:\s*=\s*("[^"]*"?|'[^']*'?|\S*))?/g

export function underProxy(answer: IncomingMessage, proxied: Proxied): Answer {
  const { location, 'content-type': type = '', 'content-encoding': encoding } = answer.headers
  if (location !== undefined) {
    return { rawHeaders: [...without(answer, /^location$/i), 'Location', proxiedUrl(location, proxied)], body: answer }
  }
  const isPart = answer.statusCode === 206
  if (isPart || !/^text\/html\s*(;|$)/i.test(type) || (encoding !== undefined && encoding !== 'gzip'))
    return { rawHeaders: answer.rawHeaders, body: answer }
  // The decompression accepts truncated input, because the response to a HEAD request has no body. The `pipeline`
  // callback ignores errors, because the reader of `page` gets them too.
  const lenient = { finishFlush: constants.Z_SYNC_FLUSH }
  const page = encoding === undefined ? answer : pipeline(answer, createGunzip(lenient), () => undefined)
  return { rawHeaders: without(answer, /^content-(length|encoding)$/i), body: rewritten(page, proxied) }
}

const without = ({ rawHeaders }: IncomingMessage, names: RegExp): string[] =>
  rawHeaders.filter((_, index) => !names.test(rawHeaders[index - (index % 2)] ?? ''))

function proxiedUrl(url: string, { prefix, authority }: Proxied): string {
  const [, host, path] = /^(?:(?:https?:)?\/\/([^/]*)|(?!\/\/))(\/.*)$/is.exec(url) ?? []
  if (path === undefined || (host !== undefined && host !== authority)) return url
  return path.startsWith(prefix) ? path : prefix + path
}

async function* rewritten(page: AsyncIterable<Buffer>, proxied: Proxied): AsyncIterable<Buffer> {
  const held: Buffer[] = []
  let size = 0
  for await (const part of page) {
    held.push(part)
    size += part.length
    if (size > MAX_PAGE_BYTES) yield* held.splice(0)
  }
  // Decoding and encoding as Latin-1 preserves every byte, whatever the page's character set is.
  yield Buffer.from(withLinks(Buffer.concat(held).toString('latin1'), proxied), 'latin1')
}

const withLinks = (html: string, proxied: Proxied): string =>
  html.replace(MARKUP, (whole: string, ...[rawElement, rawAttributes, ...tag]: (string | undefined)[]) => {
    const [element, attributes = ''] = rawElement === undefined ? tag : [rawElement, rawAttributes]
    if (element === undefined) return whole
    const changed = attributes.replace(ATTRIBUTE, (attribute: string, name: string, value = '') => {
      if (!LINKS.get(name.toLowerCase())?.includes(element.toLowerCase())) return attribute
      const url = value.replace(/^["']/, '')
      return attribute.slice(0, attribute.length - url.length) + proxiedUrl(url, proxied)
    })
    return `<${element}${changed}${whole.slice(1 + element.length + attributes.length)}`
  })
