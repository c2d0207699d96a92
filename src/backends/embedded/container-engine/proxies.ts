/** Decides which of the proxy variables in Kobe's environment are passed to an image build and to a node container. */
import { processEnv } from '../../../config.ts'
import { isLoopback } from '../../../net/proxy.ts'
import type { Engine } from './engine.ts'

const ADDRESS_VARIABLES = ['HTTP_PROXY', 'http_proxy', 'HTTPS_PROXY', 'https_proxy']
const EXCEPTION_VARIABLES = ['NO_PROXY', 'no_proxy']

/** Reports whether a proxy has a loopback address. Inside a container, such an address leads to the container itself. */
export function isOnLoopback(proxy: string): boolean {
  const url = URL.parse(proxy.includes('://') ? proxy : `http://${proxy}`)
  return url !== null && isLoopback(url)
}

const isSet = (name: string): boolean => Boolean(processEnv()[name])

/** Returns the names of the proxy variables that point to loopback, which no container can reach. */
export const loopbackProxies = (): string[] =>
  ADDRESS_VARIABLES.filter((name) => isOnLoopback(processEnv()[name] ?? ''))

/** Returns the names of the proxy variables that are set and do not point to loopback. */
export const usableProxies = (): string[] =>
  ADDRESS_VARIABLES.filter((name) => isSet(name) && !loopbackProxies().includes(name))

/**
 * Returns the flags that pass Kobe's proxy variables to the engine's `run` or `build`. Only variables that are set are
 * named, because naming an unset one would suppress the proxy from the engine client's own configuration.
 */
export function proxyFlags({ name }: Engine, flag: '--env' | '--build-arg'): string[] {
  const passed = [...usableProxies(), ...EXCEPTION_VARIABLES.filter(isSet)].map((variable) => `${flag}=${variable}`)
  // Podman passes all proxy variables on by default, including those on loopback, so that default is turned off.
  return name === 'podman' && loopbackProxies().length > 0 ? ['--http-proxy=false', ...passed] : passed
}
