/** Renders the StatefulSet, Service and PodDisruptionBudget of a k3s member's servers. */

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

/** The kubelet's HTTP probes use `/ping`, because `/readyz` needs a credential in k3s. The operator checks `/readyz` itself. */
const PING = { httpGet: { scheme: 'HTTPS', path: '/ping', port: API_PORT }, timeoutSeconds: 5 }

/**
 * The readiness probe for a member with several servers. k3s answers `/ping` before its API server is up, so without
 * this probe a starting server would get requests, and the PodDisruptionBudget would allow the next server's eviction
 * too early. A single server has no readiness probe, because the budget does not protect a pod that is not Ready.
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
      // This overrides the pool's `cgroups-per-qos=false`, with which pods would escape the member's limits. k3s passes
      // repeated arguments on in order, and the kubelet uses the last.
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

/**
 * Passes the datastore's URL as an environment variable from a Secret. The URL contains a password, and everybody on
 * the node can read a command line.
 */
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
      // A single server is published before it is Ready, so that agents and the operator reach it sooner. With several
      // servers, that would send requests to one that is down.
      publishNotReadyAddresses: input.cluster.servers === 1,
      ports: [{ name: 'api', port: API_PORT, targetPort: 'api', nodePort }],
    },
  }
}

/**
 * Returns `minAvailable` for the servers' PodDisruptionBudget. One server may be evicted at a time, but none if the
 * member is leased and the eviction would wipe its data.
 */
export const minAvailableServers = (input: K3sInput): number =>
  input.cluster.servers - (input.leased && isEphemeral(input) ? 0 : 1)

export const serverDisruptionBudget = (input: K3sInput): Manifest =>
  disruptionBudget(input, K3S_ROLES.server, minAvailableServers(input))
