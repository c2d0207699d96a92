import { vi } from 'vitest'

const PRELOAD = `
  const real = setTimeout
  globalThis.setTimeout = (fn, ms, ...args) =>
    real(fn, ms > 9_000 && new Error().stack.includes('at refreshTls ') ? 1_000 : ms, ...args)`

/** Operators that start from now on do not wait ten seconds to reload their certificates. Returns a function that undoes this. */
export function refreshCertificatesEverySecond(): () => void {
  const preload = `--import=data:text/javascript,${encodeURIComponent(PRELOAD)}`
  vi.stubEnv('NODE_OPTIONS', `${process.env['NODE_OPTIONS'] ?? ''} ${preload}`)
  return vi.unstubAllEnvs
}
