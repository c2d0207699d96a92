/** Reads the command line of `kobe node drill`. */

import { validateHeaderName, validateHeaderValue } from 'node:http'
import { parseDuration } from '../../../../api/duration.ts'
import type { DrillRequest } from '../../../../api/node-api.ts'
import type { CommandInput } from '../../../define-command.ts'
import { durationOption, listOption, stringOption } from '../../../define-command.ts'
import { usageError } from '../../../user-error.ts'
import { durationOrZero } from '../maintain/request.ts'

export interface DrillOptions extends Omit<DrillRequest, 'targets'> {
  readonly urls: readonly URL[]
  readonly namespace: string
  readonly maxFailed: number
  readonly hasHost: boolean
}

/**
 * The maximum number of URLs in one drill. With more, the control node would send so many requests that it would reuse
 * a source port while the kernel still tracks that port's previous connection.
 */
const MAX_URLS = 5
/**
 * The maximum of `--endpoint-delay`. It stays well below 15 s, because kube-proxy drops its connection to the API
 * server if a ping takes that long.
 */
const MAX_DELAY_MS = 10_000

function parseUrl(text: string): URL {
  const url = URL.canParse(text) ? new URL(text) : undefined
  if (url === undefined || !/^https?:$/.test(url.protocol))
    throw usageError('--url needs an HTTP or HTTPS address', 'write it like http://shop:8080/')
  if (url.username || url.password)
    throw usageError('--url has credentials, which the result would show', 'pass them with --header')
  return url
}

/** Parses a `--header` value. The error message does not quote the value, because it may be a credential. */
function parseHeader(text: string): [string, string] {
  const [, name = '', value = ''] = /^([^:]*):\s*(.*)$/.exec(text) ?? []
  try {
    validateHeaderName(name)
    validateHeaderValue(name, value)
  } catch {
    throw usageError('--header needs a name, a colon and a value', "write it like 'Host: shop.example.com'")
  }
  return [name.toLowerCase(), value]
}

export function drillOptions(input: CommandInput): DrillOptions {
  // The two timeouts are validated now, because the rollout reads them only after the drill has begun to call the URLs.
  for (const name of ['drainTimeout', 'nodeTimeout'] as const) durationOption(input, name)
  const urls = listOption(input, 'url').map(parseUrl)
  if (urls.length === 0 || urls.length > MAX_URLS)
    throw usageError(`a drill needs 1 to ${MAX_URLS} URLs`, 'name each with --url, as in `--url http://shop/`')
  const maxFailed = stringOption(input, 'maxFailed') ?? '0'
  if (!/^\d+$/.test(maxFailed))
    throw usageError(`--max-failed does not accept ${JSON.stringify(maxFailed)}`, 'pass a number of requests')
  const endpointDelayMs = parseDuration(durationOrZero(input, 'endpointDelay') ?? '') ?? 0
  if (endpointDelayMs > MAX_DELAY_MS)
    throw usageError('--endpoint-delay is too long', `pass at most ${MAX_DELAY_MS / 1000}s`)
  const headers = Object.fromEntries(listOption(input, 'header').map(parseHeader))
  return {
    urls,
    headers,
    hasHost: 'host' in headers,
    namespace: stringOption(input, 'namespace') ?? 'default',
    maxFailed: Number(maxFailed),
    endpointDelayMs,
  }
}
