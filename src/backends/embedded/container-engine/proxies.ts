/** Which of Kobe's proxy variables a build and a node get. */
import { processEnv } from '../../../config.ts'
import { isLoopback } from '../../../net/proxy.ts'
import type { Engine } from './engine.ts'

const ADDRESS_VARIABLES = ['HTTP_PROXY', 'http_proxy', 'HTTPS_PROXY', 'https_proxy']
const EXCEPTION_VARIABLES = ['NO_PROXY', 'no_proxy']

/** In a container, such an address leads to the container itself. */
export function isOnLoopback(proxy: string): boolean {
  const url = URL.parse(proxy.includes('://') ? proxy : `http://${proxy}`)
  return url !== null && isLoopback(url)
}

const isSet = (name: string): boolean => Boolean(processEnv()[name])

/** Returns the names of the variables whose proxy no container reaches. */
export const loopbackProxies = (): string[] =>
  ADDRESS_VARIABLES.filter((name) => isOnLoopback(processEnv()[name] ?? ''))

/** Returns the names of the variables that have another proxy. */
export const usableProxies = (): string[] =>
  ADDRESS_VARIABLES.filter((name) => isSet(name) && !loopbackProxies().includes(name))

/**
 * Returns the flags that pass Kobe's variables to `run` or `build`. They name only variables that are set, because any other would
 * suppress the proxy in the client's configuration.
 */
export function proxyFlags({ name }: Engine, flag: '--env' | '--build-arg'): string[] {
  const passed = [...usableProxies(), ...EXCEPTION_VARIABLES.filter(isSet)].map((variable) => `${flag}=${variable}`)
  // Podman passes all of its proxy variables on unless it is told not to.
  return name === 'podman' && loopbackProxies().length > 0 ? ['--http-proxy=false', ...passed] : passed
}
