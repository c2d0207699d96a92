import { spawn } from 'node:child_process'
import type { Environment } from '../config.ts'

const OPENERS: Readonly<Record<string, string>> = { darwin: 'open', win32: 'explorer' }

/** Failures are ignored, because the caller prints the address too. */
export function openBrowser(url: string, { browser }: Pick<Environment, 'browser'>): void {
  const program = browser ?? OPENERS[process.platform] ?? 'xdg-open'
  spawn(program, [url], { stdio: 'ignore', detached: true })
    .on('error', () => undefined)
    .unref()
}
