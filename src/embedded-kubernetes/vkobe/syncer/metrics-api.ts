/**
 * The part of the syncer that serves `metrics.k8s.io` in the guest, for `kubectl top` and autoscalers.
 *
 * IMPORTANT: discovery requests must be answered without asking the host. While an APIService fails discovery, no
 * namespace of the guest can be deleted.
 */

import { readFileSync } from 'node:fs'
import type { IncomingMessage } from 'node:http'
import type { TLSSocket } from 'node:tls'
import { SERVICES } from '../../../api/builtin/core.ts'
import { API_SERVICES } from '../../../api/builtin/extensions.ts'
import { NODES } from '../../../api/builtin/node.ts'
import { PODS } from '../../../api/builtin/pod.ts'
import { CLUSTER_ROLES } from '../../../api/builtin/rbac.ts'
import { errorMessage } from '../../../base/error-message.ts'
import { hostNameOf } from '../../../core/sync/names.ts'
import { FRONT_PROXY_USER } from '../../../core/sync/server-settings.ts'
import type { MetricsApiSettings } from '../../../core/sync/settings.ts'
import { type Measured, metricsObjects, nodeUsage, podUsage } from '../../../core/sync/usage.ts'
import type { ListOptions } from '../../../kube/client/client.ts'
import { isKubeError } from '../../../kube/errors.ts'
import { type Answer, answerMetrics, failure, METRICS_ROOT } from '../../../kube/metrics-routes.ts'
import type { Frame, Part } from './frame.ts'
import { keepInGuest } from './keep.ts'
import { createLoopbackServer, listenOnLoopback } from './loopback-server.ts'

export function createMetricsApiPart(frame: Frame, { port, clientCaFile }: MetricsApiSettings): Part {
  const tls = { ca: readFileSync(clientCaFile), requestCert: true, rejectUnauthorized: true }
  const server = createLoopbackServer(frame.settings, tls)
  server.on('request', async (incoming, outgoing) => {
    const [code, body] = await answer(frame, incoming)
    outgoing.writeHead(code, { 'content-type': 'application/json' }).end(JSON.stringify(body))
  })
  frame.host.cache(PODS)
  const { service, apiService, role } = metricsObjects(port, readFileSync(frame.settings.tls.caFile, 'base64'))
  const listening = Promise.withResolvers<void>()
  return {
    controllers: [
      keepInGuest(frame, SERVICES, service),
      keepInGuest(frame, CLUSTER_ROLES, role),
      keepInGuest(frame, API_SERVICES, apiService, listening.promise),
    ],
    start: (signal) => listenOnLoopback(server, port, signal).finally(listening.resolve),
    stop: async () => listening.resolve(),
  }
}

/** Answers a metrics request. Only the guest's API server may send one, and it has already authorised the user for the path. */
async function answer(frame: Frame, request: IncomingMessage): Promise<Answer> {
  if ((request.socket as TLSSocket).getPeerCertificate().subject?.CN !== FRONT_PROXY_USER)
    return failure(403, 'Forbidden', "only the cluster's API server may call this API")
  return await answerMetrics(
    { pods: (selection) => ofPods(frame, selection), nodes: (selection) => ofNodes(frame, selection) },
    request,
  )
}

/** Returns the usage of the selected pods. They are listed from the guest's API server, so that selectors work exactly as for pods. */
async function ofPods(frame: Frame, selection: ListOptions) {
  const { namespace } = frame.place
  const { items } = await frame.guest.client.list(PODS, selection)
  const measured = await fromHost(frame, `/namespaces/${namespace}/pods`)
  const hostCopies = frame.host.cache(PODS)
  return items.map((pod) => podUsage(pod, hostCopies.get(namespace, hostNameOf(pod)), measured.get(hostNameOf(pod))))
}

async function ofNodes(frame: Frame, selection: ListOptions) {
  const { items } = await frame.guest.client.list(NODES, selection)
  const measured = await fromHost(frame, '/nodes')
  return items.map((node) => nodeUsage(node, measured.get(node.metadata.name)))
}

async function fromHost({ host }: Frame, path: string): Promise<Map<string | undefined, Measured>> {
  const list = await host.client.raw('GET', `${METRICS_ROOT}${path}`).catch((cause: unknown) => {
    const message = isKubeError(cause, 'NotFound')
      ? 'the host cluster has no metrics API. Ask its administrator to install metrics-server'
      : `the metrics API of the host cluster does not answer: ${errorMessage(cause)}`
    throw new Error(message, { cause })
  })
  return new Map((list as { items: Measured[] | null }).items?.map((one) => [one.metadata.name, one]))
}
