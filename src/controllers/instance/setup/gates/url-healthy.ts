import { shownUrl } from '../../../../net/request.ts'
import { DONE, failed, waiting } from '../step-result.ts'
import type { Gate } from './gate.ts'

/** Passes when a GET from the operator returns 2xx. The URL must follow the same rules as an addon's. */
export const urlHealthy: Gate = async ({ fetch }, { url = '' }) => {
  const shown = shownUrl(url)
  const result = await fetch(url, { read: 'head' })
  if (result.state === 'refused') return failed(`${shown} is refused: ${result.reason}`)
  if (result.state === 'unreachable') return waiting(`${shown} does not answer: ${result.reason}`)
  return result.status >= 200 && result.status < 300 ? DONE : waiting(`${shown} answers ${result.status}, not 2xx`)
}
