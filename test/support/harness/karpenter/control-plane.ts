/** Starts a real etcd, kube-apiserver, controller manager and scheduler, with Karpenter, and with kwok as the kubelets. */
import { mkdtempDisposableSync, readFileSync, writeFileSync } from 'node:fs'
import { networkInterfaces, tmpdir } from 'node:os'
import { join } from 'node:path'
import { karpenterFiles } from '../../../../scripts/assets/karpenter.ts'
import type { KubeClient } from '../../../../src/kube/client/client.ts'
import { createKubeClient } from '../../../../src/kube/client/kube-client.ts'
import { systemClock } from '../../../../src/kube/clock.ts'
import { installCustomResources } from '../../../../src/kube/install-custom-resources.ts'
import { kubectl, type Running, start } from '../../run.ts'
import { freePorts, type RealPair, startRealPair } from '../real-pair.ts'
import { renderStages } from './stages.ts'

const CONTROLLERS = [
  'deployment,replicaset,daemonset,job,ttl-after-finished,disruption,endpointslice',
  'garbagecollector,podgc,nodelifecycle,taint-eviction-controller',
].join()

const API_SERVER_FLAGS = [
  '--advertise-address=127.0.0.1',
  '--endpoint-reconciler-type=none',
  // etcd 3.4 cannot serve streaming lists. Watches that ask for one keep failing, and kwok then acts up to 40 s late.
  '--feature-gates=WatchList=false',
]

export interface KarpenterControlPlane {
  readonly pair: RealPair
  readonly client: KubeClient
  kubectl(...args: string[]): Promise<string>
  apply(...items: object[]): Promise<string>
  /** Returns the last lines that the scheduler, kwok and Karpenter have printed. */
  logs(): string
}

export const hasOnlyLoopback = (): boolean => Object.keys(networkInterfaces()).join() === 'lo'

/** Its tests need the tools `karpenter`, `controller-manager` and `kubectl`. */
export async function startKarpenterControlPlane(cleanup: AsyncDisposableStack): Promise<KarpenterControlPlane> {
  if (!hasOnlyLoopback())
    throw new Error('Karpenter listens on every address, so it needs a network namespace: use `npm run e2e -- NAME`')
  const files = karpenterFiles()
  if (files === undefined) throw new Error("Karpenter is not built: the test must declare needs('karpenter')")
  const dir = cleanup.use(mkdtempDisposableSync(join(tmpdir(), 'kobe-karpenter-'))).path
  const pair = await startRealPair({ controllers: CONTROLLERS, flags: API_SERVER_FLAGS })
  cleanup.defer(pair.stop)
  const { kubeconfigPath } = pair
  const client = cleanup.adopt(createKubeClient({ kubeconfigPath }), (it) => it.close())
  await installCustomResources(client, JSON.parse(readFileSync(files.definitions, 'utf8')), systemClock)

  const programs = new Map<string, Running>()
  function launch(program: string, args: readonly string[]): void {
    // kwok would also read the Stages in the user's ~/.kwok.
    const running = start(program, args, { env: { KUBECONFIG: kubeconfigPath, HOME: dir } })
    programs.set(program, running)
    cleanup.defer(async () => {
      running.child.kill('SIGKILL')
      await running.exited
    })
  }
  const kubeconfig = `--kubeconfig=${kubeconfigPath}`
  launch(join(pair.assets, 'kube-scheduler'), [kubeconfig, '--secure-port=0', '--leader-elect=false'])
  const stages = join(dir, 'stages.yaml')
  writeFileSync(stages, renderStages())
  // Like a kubelet, kwok renews a node's Lease after a quarter of its duration.
  const leases = '--node-lease-duration-seconds=40'
  launch(files.kwok, [kubeconfig, `--config=${stages}`, '--manage-all-nodes', '--cidr=10.244.0.0/16', leases])
  const [metrics, health] = await freePorts()
  launch(files.karpenter, ['--disable-leader-election', `--metrics-port=${metrics}`, `--health-probe-port=${health}`])

  return {
    pair,
    client,
    kubectl: (...args) => kubectl(kubeconfigPath, args),
    apply: (...items) =>
      kubectl(kubeconfigPath, ['apply', '--server-side', '--force-conflicts', '--validate=false', '-f', '-'], {
        input: JSON.stringify({ apiVersion: 'v1', kind: 'List', items }),
      }),
    logs: () => [...programs].map(([name, running]) => `== ${name}\n${running.output().slice(-3000)}`).join('\n'),
  }
}
