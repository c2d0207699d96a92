/** Compares the result of a Prometheus query with a threshold. Any result but a single number fails, so missing data never passes. */
import type { Comparison } from '../../../api/v1alpha1/health-check.ts'
import { parseJson } from '../../../base/parse-json.ts'
import { type OutsideResponse, shownUrl } from '../../../net/request.ts'
import type { AsyncCheck } from './check.ts'
import { ask } from './http-request.ts'

const HOLDS: Readonly<Record<Comparison, (number: number, wanted: number) => boolean>> = {
  Below: (number, wanted) => number < wanted,
  AtMost: (number, wanted) => number <= wanted,
  AtLeast: (number, wanted) => number >= wanted,
  Above: (number, wanted) => number > wanted,
}

export const prometheus: AsyncCheck = async ({ prometheus: block }, { cluster }, attempt) => {
  if (block === undefined) return 'it has no block prometheus'
  const path = `${shownUrl(block.url).replace(/\/+$/, '')}/api/v1/query`
  // The URL's own query parameters are kept, because they may be options such as `partial_response` for Thanos.
  const parameters = new URLSearchParams(URL.parse(block.url)?.search)
  parameters.set('query', block.query)
  const answer = await ask(`${path}?${parameters}`, block, cluster, attempt)
  const found = numberIn(answer)
  if ('wrong' in found) return `${path}: ${found.wrong}`
  const { number } = found
  return HOLDS[block.is](number, block.value)
    ? undefined
    : `the query gives ${number}, it should be ${block.is} ${block.value}`
}

type QueryResult = { readonly number: number } | { readonly wrong: string }

function numberIn({ status, text }: OutsideResponse): QueryResult {
  const body = parsed(text)
  if (status !== 200) return { wrong: `answers ${status}${saidIn(body)}` }
  if (body === undefined || body.status !== 'success') return { wrong: `no result of a query${saidIn(body)}` }
  // Older Prometheus servers have no `infos` field and return harmless hints as warnings. Those hints do not fail the check.
  const warning = [body.warnings ?? []].flat().find((one) => !String(one).startsWith('PromQL info:'))
  if (warning !== undefined) return { wrong: `the result may be incomplete: ${String(warning).slice(0, 200)}` }
  return sampleIn(body.data)
}

interface Body {
  readonly status?: unknown
  readonly error?: unknown
  readonly warnings?: unknown
  readonly data?: { readonly resultType?: unknown; readonly result?: unknown }
}

function parsed(text: string): Body | undefined {
  const body = parseJson(text)
  return typeof body === 'object' && body !== null ? body : undefined
}

const saidIn = (body: Body | undefined): string =>
  typeof body?.error === 'string' ? `: ${body.error.slice(0, 200)}` : ''

function sampleIn(data: Body['data']): QueryResult {
  const result = data?.result
  if (!Array.isArray(result)) return { wrong: 'no result of a query' }
  switch (data?.resultType) {
    case 'scalar':
      return numberOf(result)
    case 'vector':
      if (result.length === 0) return { wrong: 'the query gives no data' }
      if (result.length > 1) return { wrong: `the query gives ${result.length} series, not one number` }
      return numberOf((result[0] as { value?: unknown } | null)?.value)
    default:
      return { wrong: `the query gives a ${String(data?.resultType)}, not one number` }
  }
}

const INFINITE: Readonly<Record<string, number>> = {
  '+Inf': Number.POSITIVE_INFINITY,
  '-Inf': Number.NEGATIVE_INFINITY,
}

/** Returns the number in a Prometheus sample, which is a pair of a timestamp and a value written as a string. */
function numberOf(sample: unknown): QueryResult {
  const text: unknown = Array.isArray(sample) ? sample[1] : undefined
  if (typeof text !== 'string' || text === '') return { wrong: 'no result of a query' }
  const number = INFINITE[text] ?? Number(text)
  return Number.isNaN(number) ? { wrong: `the query gives ${text}, which is no number` } : { number }
}
