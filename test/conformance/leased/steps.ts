/** Ordered steps that need a whole cluster behind a kubeconfig. They cover its address, its tokens and its workloads. */
import { join } from 'node:path'
import { eventually, type Running } from '../../support/run.ts'

export interface Kubectl {
  /** Returns standard output, or after a failure the exit code and the last line of standard error. */
  run(...args: string[]): Promise<string>
  start(...args: string[]): Running
}

type Step = (kubectl: Kubectl) => Promise<string>

const WAIT = '--timeout=50s'
const kindOf = (text: string) => /"kind": ?"(\w+)"/.exec(text)?.[1] ?? text
const tokenFlag = async ({ run }: Kubectl) => `--token=${await run('create', 'token', 'default')}`
const asAccount =
  (...args: string[]): Step =>
  async (kubectl) =>
    kubectl.run('--user=nobody', await tokenFlag(kubectl), ...args)

/** Waits with one command, then reads fields of the status. */
const settles =
  (object: string, wait: readonly string[], fields: readonly string[]): Step =>
  async ({ run }) => {
    const waited = await run(...wait, object, WAIT)
    const status = await run('get', object, '-o', `jsonpath=${fields.map((field) => `{.status.${field}}`).join(' ')}`)
    return waited.startsWith('exit ') ? waited : status
  }

const ROLLOUT = ['rollout', 'status']
const REPLICAS = ['observedGeneration', 'replicas', 'updatedReplicas', 'readyReplicas', 'availableReplicas']

export const STEPS: Readonly<Record<string, Step>> = {
  'A7 get --raw /apis': async ({ run }) => kindOf(await run('get', '--raw', '/apis')),
  'A7 get --raw /readyz': async ({ run }) => (await run('get', '--raw', '/readyz?verbose')).replace(/^.*\n/s, ''),
  'A7 get --raw /version': async ({ run }) =>
    (await run('get', '--raw', '/version')).replace(/^.*"major": ?"(\d+)".*$/s, '$1'),
  async 'A7 kubectl proxy'({ start }) {
    const proxy = start('proxy', '--port=0')
    try {
      const address = await eventually(
        'kubectl proxy listens',
        20_000,
        async () => /serve on (\S+)/.exec(proxy.output())?.[1],
      )
      return kindOf(await (await fetch(`http://${address}/api/v1/namespaces/default`)).text())
    } finally {
      proxy.child.kill()
    }
  },
  'A8 auth whoami': asAccount('auth', 'whoami', '-o', 'jsonpath={.status.userInfo.username} {.status.userInfo.groups}'),
  'A8 has only its own rights': asAccount('get', 'secrets'),
  'A8 get --raw': asAccount('get', '--raw', '/api/v1/nodes'),
  async 'A8 a wrong signature'(kubectl) {
    const answer = await kubectl.run(
      '--user=nobody',
      `${(await tokenFlag(kubectl)).slice(0, -8)}AAAAAAAA`,
      'get',
      '--raw',
      '/version',
    )
    // Drop the advice that Kobe adds in parentheses.
    return answer.replace(/ \(.*/, '')
  },
  'A12 apply': ({ run }) => run('apply', '-f', join(import.meta.dirname, 'workloads.yaml')),
  'A12 Deployment': settles('deployment/web', ROLLOUT, REPLICAS),
  'A12 restart': ({ run }) => run('rollout', 'restart', 'deployment/web'),
  'A12 StatefulSet': settles('statefulset/db', ROLLOUT, REPLICAS),
  'A12 DaemonSet': settles('daemonset/agent', ROLLOUT, ['desiredNumberScheduled', 'numberReady']),
  'A12 Job': settles(
    'job/shards',
    ['wait', '--for=condition=Complete'],
    ['succeeded', 'completedIndexes', 'conditions[*].type'],
  ),
  'A12 CronJob': ({ run }) => run('wait', '--for=jsonpath={.status.lastSuccessfulTime}', 'cronjob/tick', WAIT),
  'A12 Deployment after its restart': settles('deployment/web', ROLLOUT, REPLICAS),
}
