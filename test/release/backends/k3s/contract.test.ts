/** The backend contract for k3s, on a real cluster, as the account of deploy/rbac. */

import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe } from 'vitest'
import { parse, stringify } from 'yaml'
import { K3S_DEFAULTS } from '../../../../src/api/v1alpha1/backend-k3s.ts'
import { createK3sBackend } from '../../../../src/backends/k3s/k3s-backend.ts'
import { createKubeClient } from '../../../../src/kube/client/kube-client.ts'
import { systemClock } from '../../../../src/kube/clock.ts'
import { silentLog } from '../../../../src/kube/log.ts'
import { type BackendHarness, backendContract } from '../../../contract/backend-contract.ts'
import { guestRequest, processesOf } from '../../../contract/pod-servers.ts'
import { NAMESPACE, removeOwnObjects, withOwnNames } from '../../../support/harness/given-cluster.ts'
import { API_ONLY, K3S_STEP_MS, K3S_TEST_MS, k3sTemplate, startK3sCluster } from '../../../support/harness/k3s-world.ts'
import { needs } from '../../../support/needs.ts'
import { ROOT } from '../../../support/run.ts'

const namespace = withOwnNames('kobe-members')
const reachesServers = needs('cluster')

describe.runIf(needs('kubectl', 'k3s'))('k3s', { timeout: K3S_TEST_MS }, () => {
  backendContract('k3s on a real cluster', createHarness, { deadlineMs: K3S_STEP_MS, reachesServers })
})

async function createHarness(): Promise<BackendHarness> {
  const template = k3sTemplate()
  const cluster = await startK3sCluster()
  for (const name of ['namespace', 'operator', 'members']) {
    const input = withOwnNames(readFileSync(join(ROOT, 'deploy', 'rbac', `${name}.yaml`), 'utf8'))
    await cluster.kubectl(['apply', '-f', '-'], { input })
  }
  const token = (await cluster.kubectl(['-n', NAMESPACE, 'create', 'token', withOwnNames('kobe-operator')])).trim()
  const config = parse(readFileSync(cluster.kubeconfigPath, 'utf8'))
  config.users[0].user = { token }
  const client = createKubeClient({ kubeconfig: stringify(config) })
  const get = (...args: string[]) => cluster.kubectl(['-n', namespace, 'get', '--ignore-not-found', ...args])
  const podUids = new Map<string, string>()
  const processes = async (name: string) => {
    podUids.set(name, podUids.get(name) ?? (await get('pod', `${name}-server-0`, '-o=jsonpath={.metadata.uid}')))
    return processesOf(podUids.get(name)!, 'k3s')
  }
  return {
    spec: { type: 'k3s', k3s: { ...K3S_DEFAULTS, ...template.k3s, namespace } },
    cluster: { ...template.cluster, servers: 1, ...API_ONLY.cluster },
    open: async () => createK3sBackend({ client, inCluster: reachesServers, clock: systemClock, log: silentLog }),
    ...(reachesServers && {
      servers: {
        request: guestRequest,
        pid: async (name) => (await processes(name))[0]!,
        async leftovers(name) {
          const objects = (await get('all,cm,secret,pvc,pdb,netpol', '-o=name')).split('\n')
          return [...objects.filter((object) => object.includes(`${name}-`)), ...(await processes(name)).map(String)]
        },
      },
    }),
    async close() {
      client.close()
      await removeOwnObjects()
      await cluster.dispose()
    },
  }
}
