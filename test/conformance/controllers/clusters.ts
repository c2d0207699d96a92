/** The two sides of the comparison: Kobe's controllers on its API server, and kube-controller-manager on kube-apiserver. */
import { join } from 'node:path'
import { NODES } from '../../../src/api/builtin/node.ts'
import { createManager, WORKLOAD_CONTROLLERS } from '../../../src/embedded-kubernetes/workload-controllers/manager.ts'
import type { KubeClient } from '../../../src/kube/client/client.ts'
import { createKubeClient } from '../../../src/kube/client/kube-client.ts'
import { EMBEDDED_HOST } from '../../support/harness/host-under-test.ts'
import { startRealPair } from '../../support/harness/real-pair.ts'
import { eventually, start } from '../../support/run.ts'
import { NODE_NAMES, WIDGETS } from './scenario.ts'

export interface Cluster extends AsyncDisposable {
  readonly client: KubeClient
}

export async function startOurControllers(): Promise<Cluster> {
  await using started = new AsyncDisposableStack()
  const client = started.adopt(await EMBEDDED_HOST.start(), (host) => host.stop()).client()
  await furnish(client)
  const manager = started.adopt(createManager({ client }), (one) => one.stop())
  await manager.start(Object.values(WORKLOAD_CONTROLLERS).map((create) => create(manager.deps)))
  return Object.assign(started.move(), { client })
}

const CONTROLLERS =
  'deployment,replicaset,replicationcontroller,statefulset,daemonset,job,cronjob,ttl-after-finished,disruption,endpoint,endpointslice,garbagecollector,pvc-protection'

export async function startRealControllers(): Promise<Cluster> {
  await using started = new AsyncDisposableStack()
  const flags = ['--disable-admission-plugins=TaintNodesByCondition']
  const { assets, kubeconfigPath } = started.adopt(await startRealPair({ flags }), (pair) => pair.stop())
  const client = started.adopt(createKubeClient({ kubeconfigPath, requestTimeoutMs: 120_000 }), (one) => one.close())
  // The manager learns of a later CRD only after half a minute.
  await furnish(client)
  const manager = start(join(assets, 'kube-controller-manager'), [
    ...[`--kubeconfig=${kubeconfigPath}`, `--controllers=${CONTROLLERS}`],
    ...['--leader-elect=false', '--secure-port=0', '--kube-api-qps=1000', '--kube-api-burst=1000'],
  ])
  started.defer(async () => {
    manager.child.kill('SIGKILL')
    await manager.exited
  })
  await eventually('the controllers run', 120_000, async () =>
    manager.output().includes('Proceeding to collect garbage'),
  )
  return Object.assign(started.move(), { client })
}

async function furnish(client: KubeClient): Promise<void> {
  for (const name of NODE_NAMES)
    await client.create(NODES, { metadata: { name, labels: { 'topology.kubernetes.io/zone': 'z' } } })
  const { group, version: name, kind, plural } = WIDGETS
  const schema = { openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } }
  const subresources = { scale: { specReplicasPath: '.spec.replicas', statusReplicasPath: '.status.replicas' } }
  await client.raw('POST', '/apis/apiextensions.k8s.io/v1/customresourcedefinitions', {
    metadata: { name: `${plural}.${group}` },
    spec: {
      group,
      scope: 'Namespaced',
      names: { kind, plural },
      versions: [{ name, served: true, storage: true, schema, subresources }],
    },
  })
  await eventually('widgets are served', 60_000, () => client.list(WIDGETS))
}
