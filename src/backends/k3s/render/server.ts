/** The servers of a k3s member: StatefulSet, Service, disruption budget. */

import { dataClaim, usesClaim } from '../../parts/render/claim.ts'
import { type Block, disruptionBudget, type Manifest, metadataOf, selectorOf } from '../../parts/render/manifest.ts'
import { serverPlacement } from '../../parts/render/placement.ts'
import {
  API_PORT,
  disablesPodCgroups,
  isEphemeral,
  K3S_ROLES,
  type K3sInput,
  networkOf,
  serverFqdn,
  serverHost,
  usesDatastore,
} from './input.ts'
import { nodeStatefulSet } from './node.ts'
import { ADMIN_KUBECONFIG } from './volumes.ts'

/** `/readyz` needs a credential in k3s, so the operator asks it itself. */
const PING = { httpGet: { scheme: 'HTTPS', path: '/ping', port: API_PORT }, timeoutSeconds: 5 }

/**
 * k3s answers `/ping` before its API server is up. With several servers, that one would get requests, and the budget would let
 * the next one go. A single server has no such probe, because the budget does not protect a pod that is not ready.
 */
const API_READY = {
  exec: { command: ['kubectl', `--kubeconfig=${ADMIN_KUBECONFIG}`, '--request-timeout=8s', 'get', '--raw=/readyz'] },
  periodSeconds: 5,
  timeoutSeconds: 10,
}

export function serverStatefulSet(input: K3sInput): Manifest {
  const { serviceCidr, clusterCidr } = networkOf(input)
  const { servers, taints = [] } = input.cluster
  const storage = {
    volumeClaimTemplates: [dataClaim(input)],
    persistentVolumeClaimRetentionPolicy: { whenDeleted: 'Delete' },
  }
  return nodeStatefulSet(input, K3S_ROLES.server, {
    args: [
      ...taints.map(({ key, value = '', effect }) => `--node-taint=${key}=${value}:${effect}`),
      `--tls-san=${serverHost(input)}`,
      `--tls-san=${serverFqdn(input)}`,
      '--write-kubeconfig-mode=600',
      `--service-cidr=${serviceCidr}`,
      `--cluster-cidr=${clusterCidr}`,
      ...input.cluster.serverArgs,
      // k3s passes repeated arguments on in their order, and the kubelet takes the last.
      ...(disablesPodCgroups(input) ? ['--kubelet-arg=cgroups-per-qos=true'] : []),
    ],
    env: usesDatastore(input) ? [datastoreEnv(input)] : [],
    container: {
      ports: [{ name: 'api', containerPort: API_PORT }],
      startupProbe: { ...PING, periodSeconds: 1, failureThreshold: 600 },
      livenessProbe: { ...PING, periodSeconds: 10, failureThreshold: 6 },
      ...(servers > 1 && !input.forFingerprint && { readinessProbe: API_READY }),
    },
    pod: serverPlacement(input),
    set: { replicas: servers, podManagementPolicy: 'OrderedReady', ...(usesClaim(input) && storage) },
  })
}

/** The URL holds a password, and everybody on the node can read a command line. */
const datastoreEnv = ({ name }: K3sInput): Block => ({
  name: 'K3S_DATASTORE_ENDPOINT',
  valueFrom: { secretKeyRef: { name: `${name}-datastore`, key: 'endpoint' } },
})

export function serverService(input: K3sInput): Manifest {
  const { exposeType = 'ClusterIP', nodePort } = input.cluster.expose ?? {}
  return {
    apiVersion: 'v1',
    kind: 'Service',
    metadata: metadataOf(input, 'server', K3S_ROLES.server),
    spec: {
      type: exposeType,
      selector: selectorOf(input, K3S_ROLES.server),
      // Lets agents and the operator in sooner. With several servers it would send requests to one that is down.
      publishNotReadyAddresses: input.cluster.servers === 1,
      ports: [{ name: 'api', port: API_PORT, targetPort: 'api', nodePort }],
    },
  }
}

/** One server may be evicted at a time, unless that would wipe a cluster that somebody has leased. */
export const minAvailableServers = (input: K3sInput): number =>
  input.cluster.servers - (input.leased && isEphemeral(input) ? 0 : 1)

export const serverDisruptionBudget = (input: K3sInput): Manifest =>
  disruptionBudget(input, K3S_ROLES.server, minAvailableServers(input))
