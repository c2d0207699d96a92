/**
 * A stand-in for the infrastructure, control plane and bootstrap providers of Cluster API. It follows their v1beta2 contracts, but
 * makes no machine: a workload cluster is an embedded API server in this process, and a Machine is a simulated Node.
 */
import { setTimeout } from 'node:timers/promises'
import { CONFIG_MAPS, SECRETS } from '../../../../src/api/builtin/core.ts'
import {
  type CapiCluster,
  type CapiMachine,
  CLUSTER_NAME_LABEL,
  clusterApiKinds,
  isPaused,
  type ProviderReference,
} from '../../../../src/api/cluster-api.ts'
import { type KubeObject, ownerReference, type ResourceType } from '../../../../src/api/resource.ts'
import {
  createPki,
  renderKubeconfig,
  startControlPlane,
} from '../../../../src/embedded-kubernetes/control-plane/index.ts'
import { startSimulatedWorld } from '../../../../src/embedded-kubernetes/simulation/world.ts'
import { createInformer } from '../../../../src/kube/cache/informer.ts'
import type { KubeClient } from '../../../../src/kube/client/client.ts'
import { createKubeClient } from '../../../../src/kube/client/kube-client.ts'
import { refOf } from '../../../../src/kube/client/request-path.ts'
import { isKubeError } from '../../../../src/kube/errors.ts'
import { getIfPresent } from '../../../../src/kube/get-if-present.ts'
import { encodeSecretData } from '../../../../src/kube/secret-data.ts'
import { FAST } from '../simulation/sim.ts'
import { IMAGE_LABEL, STAND_IN, type StandInObject, VERSION } from './stand-in-kinds.ts'

export type Guest = Awaited<ReturnType<typeof startGuest>>

async function startGuest(name: string, version: string) {
  const pki = await createPki({ hosts: ['127.0.0.1'] })
  const tls = { cert: pki.servingCert, key: pki.servingKey }
  const server = await startControlPlane({ storage: { type: 'memory' }, tls, clientCa: pki.caCert, version })
  const credentials = { caCert: pki.caCert, clientCert: pki.adminCert, clientKey: pki.adminKey }
  const kubeconfig = renderKubeconfig({ server: server.url, name, ...credentials })
  const client = createKubeClient({ kubeconfig })
  const world = await startSimulatedWorld({ client, nodes: 0, timings: { ...FAST, leaseRenewMs: 10_000 } })
  const stop = async () => {
    await world.stop()
    client.close()
    await server.close()
  }
  return { name, pki, port: server.port, kubeconfig, client, addNode: world.addNode, stop }
}

const PROVISIONED = { initialization: { provisioned: true }, conditions: null }
const isProvisioned = ({ status }: StandInObject) => status?.initialization?.['provisioned'] === true

export async function startStandInProvider(cleanup: AsyncDisposableStack, client: KubeClient) {
  const kinds = clusterApiKinds('v1beta2')
  const [clusters, machines] = [createInformer(client, kinds.clusters), createInformer(client, kinds.machines)]
  const own = new Map(Object.values(STAND_IN).map((type) => [type.kind, createInformer(client, type)]))
  /** By the UID of the infrastructure object. */
  const guests = new Map<string, Guest>()
  const holds = new Map<string, string>()
  const stopping = new AbortController()
  await Promise.all([clusters, machines, ...own.values()].map((informer) => informer.start(stopping.signal)))

  /** A provider waits until Cluster API has adopted its object. */
  const adopted = ({ metadata }: KubeObject, reference: ProviderReference | undefined) => {
    const found = reference && own.get(reference.kind)?.get(metadata.namespace, reference.name)
    return found?.metadata.ownerReferences?.some(({ uid }) => uid === metadata.uid) ? found : undefined
  }
  const write = async (object: StandInObject, body: object, subresource?: 'status') => {
    const informer = own.get(object.kind!)!
    const options = subresource && { subresource }
    informer.record(await client.patch(informer.type, refOf(object), { type: 'merge', body }, options))
  }
  const report = (object: StandInObject, status: object) => write(object, { status }, 'status')
  const isHeld = async ({ metadata }: KubeObject, infrastructure: StandInObject) => {
    const [, message] = [...holds].find(([prefix]) => metadata.name.startsWith(prefix)) ?? []
    if (message === undefined || isProvisioned(infrastructure)) return false
    const condition = { type: 'Ready', status: 'False', reason: 'Refused', message, lastTransitionTime: new Date() }
    if (infrastructure.status === undefined) await report(infrastructure, { conditions: [condition] })
    return true
  }
  const publish = (owner: StandInObject, name: string, clusterName: string, value: string) => {
    const type: ResourceType = own.get(owner.kind!)!.type
    const metadata = {
      name,
      namespace: owner.metadata.namespace!,
      labels: { [CLUSTER_NAME_LABEL]: clusterName },
      ownerReferences: [ownerReference(type, owner.metadata)],
    }
    const data = encodeSecretData({ value })
    const body = { apiVersion: 'v1', kind: 'Secret', metadata, type: 'cluster.x-k8s.io/secret', data }
    return client.patch(SECRETS, metadata, { type: 'apply', body }, { fieldManager: 'stand-in' })
  }

  async function reconcileCluster(cluster: CapiCluster): Promise<void> {
    const infrastructure = adopted(cluster, cluster.spec.infrastructureRef)
    if (infrastructure === undefined || cluster.metadata.deletionTimestamp || isPaused(cluster)) return
    if (await isHeld(cluster, infrastructure)) return
    const { name } = cluster.metadata
    const controlPlane = adopted(cluster, cluster.spec.controlPlaneRef)
    if (cluster.spec.controlPlaneRef !== undefined && controlPlane === undefined) return
    const version = controlPlane?.spec?.version ?? VERSION
    const guest = guests.get(infrastructure.metadata.uid) ?? (await startGuest(name, version))
    guests.set(infrastructure.metadata.uid, guest)
    if (!isProvisioned(infrastructure)) {
      await write(infrastructure, { spec: { controlPlaneEndpoint: { host: '127.0.0.1', port: guest.port } } })
      await report(infrastructure, PROVISIONED)
    }
    if (controlPlane === undefined || controlPlane.status?.initialization?.['controlPlaneInitialized']) return
    await publish(controlPlane, `${name}-kubeconfig`, name, guest.kubeconfig)
    const initialization = { controlPlaneInitialized: true }
    await report(controlPlane, { initialization, externalManagedControlPlane: true, version })
  }

  async function reconcileMachine(machine: CapiMachine): Promise<void> {
    const { name, namespace } = machine.metadata
    const { clusterName, bootstrap, infrastructureRef, failureDomain, version = VERSION } = machine.spec
    const cluster = clusters.get(namespace, clusterName)
    const infrastructure = cluster && adopted(cluster, cluster.spec.infrastructureRef)
    const guest = infrastructure && guests.get(infrastructure.metadata.uid)
    if (guest === undefined || machine.metadata.deletionTimestamp) return
    const config = adopted(machine, bootstrap.configRef)
    if (config !== undefined && config.status === undefined) {
      await publish(config, name, clusterName, 'nothing runs this')
      await report(config, { dataSecretName: name, initialization: { dataSecretCreated: true } })
    }
    const server = adopted(machine, infrastructureRef)
    if (server === undefined || isProvisioned(server) || bootstrap.dataSecretName === undefined) return
    if (await isHeld(machine, server)) return
    const plugin = infrastructure?.spec?.networkPlugin
    if (plugin && !(await getIfPresent(guest.client, CONFIG_MAPS, { namespace: 'kube-system', name: plugin }))) return
    const providerID = `stand-in:///${name}`
    const labels = { [IMAGE_LABEL]: server.spec?.image ?? 'none' }
    await guest.addNode({
      name,
      providerID,
      labels,
      kubeletVersion: version,
      ...(failureDomain && { zone: failureDomain }),
    })
    await write(server, { spec: { providerID } })
    await report(server, PROVISIONED)
  }

  async function reconcile(): Promise<void> {
    const passes = [...clusters.list().map(reconcileCluster), ...machines.list().map(reconcileMachine)]
    for (const result of await Promise.allSettled(passes)) {
      // An object may be deleted during a pass. Everything is tried again in the next one.
      if (result.status === 'rejected' && !isKubeError(result.reason, 'NotFound')) console.error(result.reason)
    }
    const present = own.get(STAND_IN.cluster.kind)!.list()
    for (const [uid, guest] of guests) {
      if (present.some(({ metadata }) => metadata.uid === uid)) continue
      guests.delete(uid)
      await guest.stop()
    }
  }

  const running = (async () => {
    while (!stopping.signal.aborted) {
      await reconcile()
      await setTimeout(200)
    }
  })()
  cleanup.defer(async () => {
    stopping.abort()
    await running
    for (const guest of guests.values()) await guest.stop()
  })
  return {
    /** The workload cluster of the Cluster of that name, while its infrastructure exists. */
    guest: (name: string): Guest | undefined => [...guests.values()].find((guest) => guest.name === name),
    /** Provisions no Cluster or Machine whose name begins with `prefix`, and reports `message`, until the returned function is called. */
    hold(prefix: string, message = 'insufficient capacity'): () => void {
      holds.set(prefix, message)
      return () => holds.delete(prefix)
    },
  }
}
