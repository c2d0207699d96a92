/**
 * Generates the containerd configuration files that give a node the registry mirrors, insecure registries and CAs of
 * its pool and of the container engine.
 */

import { globSync } from 'node:fs'
import { join } from 'node:path'
import { stringify } from 'smol-toml'
import { errorMessage } from '../../../base/error-message.ts'
import { readBoundedFile } from '../../../net/bounded-read.ts'
import { systemCertificates } from '../../../net/system-ca.ts'
import type { Engine } from '../container-engine/engine.ts'
import { remoteAddress } from '../container-engine/engine.ts'
import type { NodeSettings } from '../records/member-record.ts'

/**
 * The folder in which each engine keeps the certificates of registries. containerd reads the same layout, so the files
 * can be copied as they are.
 */
const ENGINE_FOLDERS = { docker: '/etc/docker/certs.d', podman: '/etc/containers/certs.d' }
const FOLDER = '/etc/containerd/certs.d'

export function registryFiles(node: NodeSettings): Record<string, string> {
  const own = filesOfEngine(node.engine)
  return {
    ...own,
    ...hostsFiles(node, Object.keys(own)),
    '/etc/ssl/certs/kobe-host.pem': systemCertificates().join('\n'),
  }
}

/**
 * Reads the engine's registry certificates, keyed by their paths on the node. Client keys are left out if the engine is
 * on another machine. A file that this user may not read causes a warning in the member's log.
 */
function filesOfEngine(engine: Engine): Record<string, string> {
  const cwd = ENGINE_FOLDERS[engine.name]
  const files: Record<string, string> = {}
  for (const name of globSync(remoteAddress(engine) ? '*/*.crt' : '*/*', { cwd })) {
    try {
      files[join(FOLDER, name)] = readBoundedFile(join(cwd, name)).toString()
    } catch (error) {
      process.stderr.write(`WARNING: the node does not get a file of a registry: ${errorMessage(error)}\n`)
    }
  }
  return files
}

/**
 * Returns a `hosts.toml` for each registry, keyed by its path on the node. `paths` lists the certificate files that the
 * node gets from the engine.
 */
function hostsFiles(
  { pulls, registryMirrors = {} }: Pick<NodeSettings, 'pulls' | 'registryMirrors'>,
  paths: readonly string[],
): Record<string, string> {
  const { mirrors = {}, insecure = [] } = pulls ?? {}
  // The certificates must be listed explicitly, because containerd does not look for them by itself in a folder that has a hosts.toml.
  const trustOf = (host: string): object => {
    const own = (ending: string): string[] =>
      paths.filter((path) => path.startsWith(`${FOLDER}/${host}/`) && path.endsWith(ending))
    return {
      ca: own('.crt'),
      client: own('.cert').map((path) => [path, path.replace(/cert$/, 'key')]),
      skip_verify: insecure.includes(host),
    }
  }
  const entriesOf = (mirror: string): [string, object][] => {
    const url = new URL(mirror.includes('://') ? mirror : `https://${mirror}`)
    const settings = {
      capabilities: ['pull', 'resolve'],
      override_path: url.pathname.startsWith('/v2'),
    }
    // Only HTTPS addresses get TLS settings. With any TLS setting, containerd would first try HTTPS at an HTTP address,
    // and a proxy's refusal of that attempt would fail the pull.
    return [url.href, ...(insecure.includes(url.host) ? [url.href.replace(/^https/, 'http')] : [])].map((href) => [
      href,
      { ...settings, ...(href.startsWith('https:') && trustOf(url.host)) },
    ])
  }
  const registries = new Set([...Object.keys(registryMirrors), ...Object.keys(mirrors), ...insecure])
  return Object.fromEntries(
    [...registries].map((registry) => {
      const sources = [
        ...(registryMirrors[registry] ?? registryMirrors['*'] ?? []),
        ...(mirrors[registry] ?? []),
        ...insecure.filter((host) => host === registry),
      ]
      const settings = { ...trustOf(registry), host: Object.fromEntries(sources.flatMap(entriesOf)) }
      return [`${FOLDER}/${registry === '*' ? '_default' : registry}/hosts.toml`, stringify(settings)]
    }),
  )
}
