import { spawn } from 'cross-spawn'
import type { Environment } from '../../../config.ts'

/** Opens a URL in the user's browser. Failures are ignored, because the caller also prints the URL. */
export function openBrowser(url: string, { browser }: Pick<Environment, 'browser'>): void {
  if (browser === undefined) {
    import('open').then(({ default: open }) => open(url)).catch(() => undefined)
    return
  }
  spawn(browser, [url], { stdio: 'ignore', detached: true })
    .on('error', () => undefined)
    .unref()
}
