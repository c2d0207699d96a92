/** The backend contract for vkobe, as the account that the chart creates. */
import { readFileSync } from 'node:fs'
import { parse, stringify } from 'yaml'
import { VKOBE_DEFAULTS } from '../../../../src/api/v1alpha1/backend-vkobe.ts'
import type { Backend } from '../../../../src/backends/backend.ts'
import { createVkobeBackend } from '../../../../src/backends/vkobe/vkobe-backend.ts'
import { createKubeClient } from '../../../../src/kube/client/kube-client.ts'
import { systemClock } from '../../../../src/kube/clock.ts'
import { silentLog } from '../../../../src/kube/log.ts'
import { type BackendHarness, backendContract } from '../../../contract/backend-contract.ts'
import { guestRequest, processesOf } from '../../../contract/pod-servers.ts'
import { KOBE_IMAGE } from '../../../support/harness/vkobe/images.ts'
import {
  type ControlPlane,
  lightWith,
  NAMESPACE,
  ON_CONTROL_NODE,
  STEP_MS,
  VERSIONS,
  type VkobeWorld,
} from '../../../support/harness/vkobe/world.ts'

/** Node.js names its process after its main thread. */
const PROGRAMS = { upstream: 'kube-apiserver', embedded: 'node-MainThread' }

export function contractTests(world: () => VkobeWorld, controlPlane: ControlPlane, reachesServers: boolean): void {
  backendContract('vkobe', () => createHarness(world(), controlPlane, reachesServers), {
    deadlineMs: STEP_MS,
    reachesServers,
  })
}

async function createHarness(
  world: VkobeWorld,
  controlPlane: ControlPlane,
  reachesServers: boolean,
): Promise<BackendHarness> {
  const config = parse(readFileSync(world.cluster.kubeconfigPath, 'utf8'))
  config.users[0].user = { token: (await world.host('create', 'token', 'kobe-operator')).trim() }
  const client = createKubeClient({ kubeconfig: stringify(config) })
  const podUids = new Map<string, string>()
  const processes = async (name: string): Promise<number[]> => {
    const uid = podUids.get(name) ?? (await world.host('get', `pod/${name}-server-0`, '-o=jsonpath={.metadata.uid}'))
    podUids.set(name, uid)
    return processesOf(uid, PROGRAMS[controlPlane])
  }
  const expose = reachesServers ? {} : { expose: { exposeType: 'NodePort' } }
  return {
    namespace: NAMESPACE,
    spec: { type: 'vkobe', vkobe: { ...VKOBE_DEFAULTS, ...lightWith(controlPlane) } },
    cluster: { version: VERSIONS[controlPlane], servers: 1, serverArgs: [], placement: ON_CONTROL_NODE, ...expose },
    async open(): Promise<Backend> {
      const backend = createVkobeBackend({
        client,
        inCluster: reachesServers,
        clock: systemClock,
        log: silentLog,
        syncImage: KOBE_IMAGE,
      })
      // These members have no ClusterInstance, and the garbage collector would delete what names one as its owner.
      return { ...backend, ensure: (target) => backend.ensure({ ...target, leased: true }) }
    },
    ...(reachesServers && {
      servers: {
        request: guestRequest,
        pid: async (name) => (await processes(name))[0]!,
        async leftovers(name) {
          const kinds = 'all,cm,secret,sa,pvc,pdb,netpol,namespaces,clusterrolebindings'
          const objects = (await world.host('get', kinds, '-o=name')).split('\n')
          return [...objects.filter((object) => object.includes(`${name}-`)), ...(await processes(name)).map(String)]
        },
      },
    }),
    close: async () => client.close(),
  }
}
