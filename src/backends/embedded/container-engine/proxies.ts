/** Decides which of the proxy variables in Kobe's environment are passed to an image build and to a node container. */

import { homedir } from 'node:os'
import { join } from 'node:path'
import { processEnv } from '../../../config.ts'
import { readBoundedFile } from '../../../net/bounded-read.ts'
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

/** Returns the folder with the settings of Docker's client. */
export const dockerConfigFolder = (): string => processEnv()['DOCKER_CONFIG'] || join(homedir(), '.docker')

interface ClientProxies {
  readonly httpProxy?: unknown
  readonly httpsProxy?: unknown
}

/** Returns the proxies that Docker's client adds to every `run` and `build` for this daemon. */
function clientProxies({ host = '' }: Engine): ClientProxies | undefined {
  try {
    const { proxies } = JSON.parse(readBoundedFile(join(dockerConfigFolder(), 'config.json')).toString())
    return proxies?.[host] ?? proxies?.default
  } catch {
    // Docker also goes on without a file that is missing or broken, and prints its own warning about a broken one.
    return undefined
  }
}

/** Returns the names of the proxy variables that Docker's `config.json` would point to loopback in a container. */
export function configuredLoopbackProxies(engine: Engine): string[] {
  const { httpProxy, httpsProxy } = (engine.name === 'docker' && clientProxies(engine)) || {}
  return ADDRESS_VARIABLES.filter((name) => {
    const proxy = name.toUpperCase() === 'HTTP_PROXY' ? httpProxy : httpsProxy
    return typeof proxy === 'string' && isOnLoopback(proxy) && !usableProxies().includes(name)
  })
}

/**
 * Returns the flags that pass Kobe's proxy variables to the engine's `run` or `build`. Naming a variable suppresses the
 * proxy from the engine client's own configuration, so an unset variable is named only if that proxy is on loopback.
 */
export function proxyFlags(engine: Engine, flag: '--env' | '--build-arg'): string[] {
  const emptied = configuredLoopbackProxies(engine).map((name) => `${name}=`)
  const passed = [...usableProxies(), ...emptied, ...EXCEPTION_VARIABLES.filter(isSet)].map((one) => `${flag}=${one}`)
  // Podman passes all proxy variables on by default, including those on loopback, so that default is turned off.
  return engine.name === 'podman' && loopbackProxies().length > 0 ? ['--http-proxy=false', ...passed] : passed
}
