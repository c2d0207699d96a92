/** Checks that a URL responds with the expected status. */

import { shownUrl } from '../../../net/request.ts'
import type { AsyncCheck } from './check.ts'
import { ask } from './http-request.ts'

export const http: AsyncCheck = async ({ http: block }, { cluster }, attempt) => {
  if (block === undefined) return 'it has no block http'
  const { status } = await ask(block.url, block, cluster, attempt)
  return status === block.status ? undefined : `${shownUrl(block.url)} answers ${status}, not ${block.status}`
}
