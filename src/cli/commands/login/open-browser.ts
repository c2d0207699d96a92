import spawn from 'cross-spawn'
import type { Environment } from '../../../config.ts'

/** Failures are ignored, because the caller prints the address too. */
export function openBrowser(url: string, { browser }: Pick<Environment, 'browser'>): void {
  if (browser === undefined) {
    import('open').then(({ default: open }) => open(url)).catch(() => undefined)
    return
  }
  spawn(browser, [url], { stdio: 'ignore', detached: true })
    .on('error', () => undefined)
    .unref()
}
