/**
 * Forwards the requests that real pods answer: those for the `proxy` subresource and those for an aggregated API. It is
 * used only if pods run in real containers.
 */

import type { UserInfo } from '../auth/user.ts'
import { newObject } from '../bootstrap.ts'
import { admitConnect } from '../handlers/admit-request.ts'
import type { Handler } from '../handlers/api-request.ts'
import type { ContainerOptions } from '../options.ts'
import type { Core } from '../registry/core.ts'
import { AUTHORITIES } from '../registry/names.ts'
import type { ResourcePath } from '../server/request-path.ts'
import { sendAnswer } from '../server/respond.ts'
import { keyOf } from '../store/entry.ts'
import { Aggregator } from './aggregator.ts'
import { handleNodeProxy, handleProxy, isProxy, refuseNodeProxy } from './proxy.ts'
import { type Exchange, relay } from './relay.ts'

interface Call extends Exchange {
  readonly path: string
  readonly user: UserInfo
}

export interface Forwarder {
  /**
   * Answers an already authorized request if it is for an aggregated API, or for discovery that includes one. Otherwise
   * it sends nothing and resolves to false.
   */
  aggregate(call: Call): Promise<boolean>
  /** Returns the handler for a `proxy` subresource, or undefined if the path addresses something else. */
  proxyFor(address: ResourcePath): Handler | undefined
  stop(): void
}

export function startForwarder(core: Core, options: ContainerOptions, clientCa: string): Forwarder {
  publishAuthorities(core, options.frontProxy, clientCa)
  const aggregator = new Aggregator(core, options)

  async function discover({ http, response, path }: Call): Promise<boolean> {
    const aggregated = aggregator.definitions()
    if (aggregated.length === 0 || http.method !== 'GET') return false
    const { discoveryResponse } = await import('../discovery/discovery.ts')
    const answer = discoveryResponse(path, http.headers.accept ?? '', [...core.registry.all(), ...aggregated])
    if (answer !== undefined) await sendAnswer(http, response, answer)
    return answer !== undefined
  }

  return {
    async aggregate(call) {
      const [, root, group, version] = call.path.split('/')
      if (root !== 'apis') return false
      if (!version) return await discover(call)
      const destination = aggregator.destination(`${version}.${group}`, call.http.url ?? '', call.user)
      if (destination !== undefined) await relay(call, destination)
      return destination !== undefined
    },
    proxyFor: (address) => {
      if (!isProxy(address)) return undefined
      if (address.plural !== 'nodes') return admitConnect(handleProxy)
      return options.hasOwnNode ? admitConnect((request) => handleNodeProxy(request, options.kubelet)) : refuseNodeProxy
    },
    stop: () => aggregator.stop(),
  }
}

function publishAuthorities(core: Core, frontProxy: ContainerOptions['frontProxy'], clientCa: string): void {
  const key = keyOf(AUTHORITIES.namespace, AUTHORITIES.name)
  const data = {
    'client-ca-file': clientCa,
    'requestheader-client-ca-file': frontProxy.ca,
    'requestheader-allowed-names': JSON.stringify([frontProxy.user]),
    'requestheader-username-headers': '["X-Remote-User"]',
    'requestheader-group-headers': '["X-Remote-Group"]',
    'requestheader-extra-headers-prefix': '["X-Remote-Extra-"]',
  }
  if (core.store.get('configmaps', key) === undefined)
    core.store.put('configmaps', key, { ...newObject(core, 'ConfigMap', AUTHORITIES), data }, undefined)
}
