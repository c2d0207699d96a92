import type { KobeApi } from '../../../client/api.ts'
import { KobeError } from '../../../client/errors.ts'

/** Returns a single-use login link to Kobe's web page. If the server does not issue one, returns the page's plain URL. */
export async function pageLink(api: KobeApi, signal: AbortSignal): Promise<{ url: string; logsIn: boolean }> {
  const base = api.target.endpoint.replace(/\/+$/, '')
  try {
    const { path } = await api.call('createLoginLink', {}, { signal })
    return { url: base + path, logsIn: true }
  } catch (error) {
    const hasNoLink = ['login_links_unavailable', 'unauthorized']
    if (error instanceof KobeError && hasNoLink.includes(error.reason ?? '')) return { url: `${base}/`, logsIn: false }
    throw error
  }
}
