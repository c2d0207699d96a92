/** The files with which a node's containerd follows the mirrors, insecure registries and CAs of the pool and the engine. */

import { globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { stringify } from 'smol-toml'
import { errorMessage } from '../../../base/error-message.ts'
import { systemCertificates } from '../../../net/system-ca.ts'
import type { Engine } from '../container-engine/engine.ts'
import { remoteAddress } from '../container-engine/engine.ts'
import type { NodeSettings } from '../records/member-record.ts'

/** containerd reads the layout in which both engines keep the CAs of registries. */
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

/** Client keys are not sent to an engine on another machine. A file that this user may not read is named in the member's log. */
function filesOfEngine(engine: Engine): Record<string, string> {
  const cwd = ENGINE_FOLDERS[engine.name]
  const files: Record<string, string> = {}
  for (const name of globSync(remoteAddress(engine) ? '*/*.crt' : '*/*', { cwd })) {
    try {
      files[join(FOLDER, name)] = readFileSync(join(cwd, name), 'utf8')
    } catch (error) {
      process.stderr.write(`WARNING: the node does not get a file of a registry: ${errorMessage(error)}\n`)
    }
  }
  return files
}

/** `paths` are the files that the node gets from the engine's folder. */
function hostsFiles(
  { pulls, registryMirrors = {} }: Pick<NodeSettings, 'pulls' | 'registryMirrors'>,
  paths: readonly string[],
): Record<string, string> {
  const { mirrors = {}, insecure = [] } = pulls ?? {}
  // Beside a hosts.toml, containerd no longer looks for certificates by itself.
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
    // With any TLS setting, containerd tries HTTPS at an HTTP address first, and a proxy's refusal ends the pull.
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
