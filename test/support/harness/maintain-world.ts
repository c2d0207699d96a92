/** Simulated nodes without any Kobe, and a folder from which `kobe node maintain` runs. Each run gets a home folder of its own. */
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { delimiter, dirname, join } from 'node:path'
import { expect } from 'vitest'
import { parse, parseAllDocuments, stringify } from 'yaml'
import { DAEMON_SETS, DEPLOYMENTS } from '../../../src/api/builtin/apps.ts'
import { LEASES } from '../../../src/api/builtin/coordination.ts'
import { CONFIG_MAPS } from '../../../src/api/builtin/core.ts'
import { NODES } from '../../../src/api/builtin/node.ts'
import { PODS } from '../../../src/api/builtin/pod.ts'
import { hasReadyCondition } from '../../../src/api/node-facts.ts'
import { Annotation, Label } from '../../../src/api/v1alpha1/labels.ts'
import { demoNodes } from '../../../src/cli/local-kobe/demo-nodes.ts'
import { RUN_OBJECT } from '../../../src/core/maintain/record/record.ts'
import { NODE_ANNOTATIONS } from '../../../src/embedded-kubernetes/simulation/annotations.ts'
import type { KubeClient } from '../../../src/kube/client/client.ts'
import { getIfPresent } from '../../../src/kube/get-if-present.ts'
import { NODE, ROOT, type Running, start, until } from '../run.ts'
import { installPackage } from './built-package.ts'
import { EMBEDDED_HOST } from './host-under-test.ts'
import { startSim } from './simulation/sim.ts'

/** Notes the node, and then does what the test has scripted for it. `hold` also ends when the test's folder is removed. */
const PATCH = `#!/bin/sh
hold() { while [ -e patch.sh ] && [ ! -e "$KOBE_NODE.go" ]; do sleep 0.2; done; }
echo "$KOBE_NODE" >>ran
if [ -e "$KOBE_NODE.sh" ]; then . "./$KOBE_NODE.sh"; fi
`

/** Whatever Kobe has left in the cluster, and all cordons. A node is meant to keep the record of its last turn. */
export async function leftoversIn(client: KubeClient): Promise<string[]> {
  const onNodes = (await client.list(NODES)).items.flatMap(({ metadata: { name, labels, annotations }, spec }) =>
    [...Object.keys({ ...labels, ...annotations }), ...(spec?.taints ?? []).map(({ key }) => key)]
      .filter(
        (key) =>
          /^kobe\.kunobi\.ninja|scale-down-disabled|exclude-from/.test(key) &&
          ![Annotation.lastMaintenance, Annotation.receipts].some((kept) => kept === key),
      )
      .concat(spec?.unschedulable ? ['cordon'] : [])
      .map((key) => `${name}: ${key}`),
  )
  const objects = [await getIfPresent(client, CONFIG_MAPS, RUN_OBJECT), await getIfPresent(client, LEASES, RUN_OBJECT)]
  return [...onNodes, ...objects.flatMap((object) => object?.kind ?? [])]
}

/** Returns what `leftoversIn` lists for a node that stays cordoned and out of the load balancers after its run. */
export const leftOutOfService = (node: string): string[] =>
  [Label.excludeFromLoadBalancers, Annotation.excludedAt, Annotation.excludedFor, Annotation.cordonedFor, 'cordon'].map(
    (key) => `${node}: ${key}`,
  )

/** `cli` is the path of the program. The cluster is the context `prod` in `~/.kube/config`. */
export function createMaintainer(cli: string, kubeconfig: string) {
  const dir = mkdtempSync(join(tmpdir(), 'kobe-maintain-'))
  const config = parse(kubeconfig)
  config.contexts[0].name = 'prod'
  config['current-context'] = 'prod'
  const started: Running[] = []
  function write(name: string, text: string): void {
    mkdirSync(dirname(join(dir, name)), { recursive: true })
    writeFileSync(join(dir, name), text, { mode: 0o700 })
  }
  write('patch.sh', PATCH)
  write('bin/kobe', `#!/bin/sh\nexec '${NODE}' '${cli}' "$@"\n`)
  const read = (name: string): string => (existsSync(join(dir, name)) ? readFileSync(join(dir, name), 'utf8') : '')
  const ran = (): string[] => read('ran').split('\n').filter(Boolean)

  function shell(line: string, variables: Record<string, string> = {}) {
    const home = `home-${started.length}`
    write(`${home}/.kube/config`, stringify(config))
    const PATH = `${join(dir, 'bin')}${delimiter}${process.env['PATH']}`
    const env = { HOME: join(dir, home), XDG_CONFIG_HOME: '', KUBECONFIG: '', SSH_AUTH_SOCK: '', PATH, ...variables }
    const running = start('sh', ['-c', `exec ${line}`], { cwd: dir, env })
    started.push(running)
    /** Waits for something that this process is to bring about. */
    async function reaches(what: string, check: () => unknown): Promise<void> {
      await Promise.allSettled([until(what, async () => running.child.exitCode !== null || (await check()), 90_000)])
      if (!(await check())) throw new Error(`not reached: ${what}\n${running.output()}`)
    }
    return {
      ...running,
      reaches,
      says: (text: string) => reaches(text, () => running.output().includes(text)),
      runsFor: (node: string) => reaches(`the command of ${node}`, () => ran().includes(node)),
      ended: running.exited.then((code) => ({ code, output: running.output() })),
    }
  }

  return {
    ...{ dir, config, write, read, ran, shell },
    maintain: (flags = '', variables: Record<string, string> = {}) =>
      shell(
        `kobe node maintain --yes --settle-time 0s --soak 0s ${flags} -- ./patch.sh {node} at={address}`,
        variables,
      ),
    abort: () => shell('kobe node maintain --abort --yes').ended,
    script: (node: string, code: string) => write(`${node}.sh`, code),
    release: (node: string) => write(`${node}.go`, ''),
    async [Symbol.asyncDispose]() {
      for (const { child } of started) child.kill('SIGKILL')
      await Promise.all(started.map(({ exited }) => exited))
      rmSync(dir, { recursive: true, force: true })
    },
  }
}

function workload(name: string, pod: object = {}) {
  const labels = { app: name }
  const template = { metadata: { labels }, spec: { containers: [{ name, image: name }], ...pod } }
  return { metadata: { name, namespace: 'default' }, spec: { selector: { matchLabels: labels }, template } }
}

export async function startMaintainWorld(cli: string, { workers = 3, control = 0 } = {}) {
  const cleanup = new AsyncDisposableStack()
  const host = cleanup.adopt(await EMBEDDED_HOST.start(), (it) => it.stop())
  const sim = cleanup.use(
    await startSim(host, { nodes: demoNodes({ control, workers, etcd: 0 }), timings: { leaseRenewMs: 700 } }),
  )
  const { client } = sim
  const web = workload('web')
  const readyOnEachWorker = (app: string) =>
    until(`${app} is Ready on each worker`, async () => {
      const { items } = await client.list(PODS, { labelSelector: `app=${app}` })
      return new Set(items.filter(hasReadyCondition).map(({ spec }) => spec.nodeName)).size === workers
    })
  // The nodes become schedulable one by one, and an earlier Deployment would crowd onto the first.
  await client.create(DAEMON_SETS, workload('agent'))
  await readyOnEachWorker('agent')
  await client.create(DEPLOYMENTS, { ...web, spec: { ...web.spec, replicas: workers } })
  await readyOnEachWorker('web')
  const node = (name: string) => client.get(NODES, { name })
  const annotate = (name: string, annotations: object) =>
    client.patch(NODES, { name }, { type: 'merge', body: { metadata: { annotations } } })
  async function power(name: string, to: 'on' | 'off'): Promise<void> {
    await annotate(name, { [NODE_ANNOTATIONS.power]: to })
    const state = to === 'on' ? 'running' : 'stopped'
    await until(
      `${name} is ${state}`,
      async () => (await node(name)).metadata.annotations?.[NODE_ANNOTATIONS.machine] === state,
    )
  }
  return {
    ...cleanup.use(createMaintainer(cli, host.kubeconfig)),
    ...{ host, sim, client, node, annotate, power },
    async deploy(name: string, pod: object): Promise<void> {
      const { metadata } = await client.create(DEPLOYMENTS, workload(name, pod))
      await until(`${name} is Ready`, async () => (await client.get(DEPLOYMENTS, metadata)).status?.readyReplicas)
    },
    /** Switches the node off, and marks it at once as the node lifecycle controller would after its grace period. */
    async lose(name: string): Promise<void> {
      await power(name, 'off')
      const body = { status: { conditions: [{ type: 'Ready', status: 'Unknown' }] } }
      await client.patch(NODES, { name }, { type: 'strategic', body }, { subresource: 'status' })
    },
    reboot: (name: string) => power(name, 'off').then(() => power(name, 'on')),
    cordoned: async () =>
      (await client.list(NODES)).items.flatMap(({ metadata, spec }) => (spec?.unschedulable ? metadata.name : [])),
    leftovers: () => leftoversIn(client),
    [Symbol.asyncDispose]: () => cleanup.disposeAsync(),
  }
}

export type MaintainWorld = Awaited<ReturnType<typeof startMaintainWorld>>
export type MaintainRun = ReturnType<MaintainWorld['shell']>

/** Installs the built package in a temporary folder. */
export async function installCli() {
  const project = mkdtempSync(join(tmpdir(), 'kobe-maintain-package-'))
  return { project, cli: await installPackage(project), [Symbol.dispose]: () => rmSync(project, { recursive: true }) }
}

/** Applies deploy/rbac/maintain.yaml, and adds these ServiceAccounts of the namespace `default` to its bindings. */
export async function grantRunRoles(sim: MaintainWorld['sim'], ...accounts: string[]): Promise<void> {
  const added = accounts.map((name) => ({ kind: 'ServiceAccount', name, namespace: 'default' }))
  const objects = parseAllDocuments(readFileSync(join(ROOT, 'deploy/rbac/maintain.yaml'), 'utf8')).map((one) =>
    one.toJS(),
  )
  await sim.apply(...objects.map((one) => (one.subjects ? { ...one, subjects: [...one.subjects, ...added] } : one)))
}

export async function expectEnd(
  { ended }: Pick<MaintainRun, 'ended'>,
  code: number,
  ...texts: string[]
): Promise<string> {
  const { output, ...result } = await ended
  expect(result.code, output).toBe(code)
  for (const text of texts) expect(output).toContain(text)
  return output
}

export async function expectFinished(
  world: MaintainWorld,
  run: MaintainRun,
  ran = ['worker-1', 'worker-2', 'worker-3'],
): Promise<void> {
  await expectEnd(run, 0, '3 of 3 nodes done.')
  expect([world.ran(), await world.leftovers()]).toEqual([ran, []])
}

/**
 * Waits until the run has read the Leases and stored its verdict. Each poll stores the record, restores a missing owner mark on worker-3,
 * and then reads the Leases.
 */
export async function awaitPoll(world: MaintainWorld, run: MaintainRun): Promise<void> {
  for (const _ of [1, 2]) {
    await world.annotate('worker-3', { [Annotation.rolloutOwner]: null })
    await run.reaches(
      'the owner mark is back',
      async () => (await world.node('worker-3')).metadata.annotations?.[Annotation.rolloutOwner],
    )
  }
}

/** Its play reaches the nodes that are in `hosts.ini`. The release tests compare its `--list-hosts` with Ansible's. */
export const ANSIBLE_STAND_IN = `#!/bin/sh
if [ "$1" = --list-hosts ]; then
  printf "\\nplaybook: patch.yml\\n\\n  play #1 (workers): workers\\tTAGS: []\\n    pattern: ['workers']\\n"
  echo "    hosts ($(grep -cx "$KOBE_NODE" hosts.ini)):"
  grep -x "$KOBE_NODE" hosts.ini | sed 's/^/      /'
  exit 0
fi
./patch.sh; failed=$?
echo "$KOBE_NODE : ok=3 changed=2 unreachable=0 failed=$failed"
exit $((failed * 2))
`
