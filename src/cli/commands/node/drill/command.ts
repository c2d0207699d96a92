/**
 * Defines `kobe node power` and `kobe node drill`. Both work only on the workers of a temporary cluster that was
 * started with `--nodes`.
 */

import { defineCommand } from '../../../define-command.ts'
import { KUBECONFIG_OPTIONS } from '../kubeconfig-options.ts'
import { optionsOf } from '../maintain/maintain-options.ts'

export const powerCommand = defineCommand({
  details: [
    'A stop cuts the power, without a drain. The worker keeps its images and volumes,',
    'and gets a new boot ID. The command refuses every cluster but one of --nodes.',
  ].join('\n'),
  examples: [
    ['kobe node power stop worker-1', 'lose a node'],
    ['kobe node power start worker-1', 'boot it, and wait until it is Ready'],
  ],
  offline: true,
  args: [
    { name: 'action', description: 'stop, start or restart', required: true },
    { name: 'node', description: 'a worker, such as worker-1', required: true },
  ],
  options: [
    ...KUBECONFIG_OPTIONS,
    { flags: '--timeout <duration>', description: 'time for the worker to become Ready', default: '3m' },
  ],
  async run(context, input) {
    return await (await import('./power.ts')).switchPower(context, input)
  },
})

export const drillCommand = defineCommand({
  details: [
    'Drains and restarts each worker, while the control node calls each URL 25 times',
    'a second. As with `kubectl drain`, only disruption budgets hold an eviction.',
    'It lists the failed requests beside the evictions, and names the likely causes.',
    'It needs a cluster of --nodes 3 or more.',
    'Exit codes: 0 passed, 9 failed, 11 refused, 14 inconclusive.',
  ].join('\n'),
  examples: [
    ['kobe node drill --url http://shop/', 'call the Service shop'],
    ["kobe node drill --url http://traefik.ingress/ --header 'Host: shop.test'", 'through an Ingress'],
  ],
  offline: true,
  options: [
    { flags: '--url <url>', description: 'address of a Service to call; may be repeated', repeatable: true },
    { flags: '--header <header>', description: "send this 'Name: value'; may be repeated", repeatable: true },
    { flags: '-n, --namespace <name>', description: 'namespace of a Service whose URL names none', default: 'default' },
    {
      flags: '--max-failed <count>',
      description: 'failed requests to allow for each URL',
      default: '0',
      section: 'After a failure',
    },
    { flags: '--careful', description: 'wait for Ready replacements, as `kobe node maintain` does' },
    {
      flags: '--endpoint-delay <duration>',
      description: 'delay until kube-proxy learns of changed endpoints, from 0s to 10s',
      default: '1s',
    },
    {
      flags: '--node-timeout <duration>',
      description: 'time for a worker to be drained and to come back',
      default: '5m',
      section: 'Pace',
    },
    ...optionsOf('maintain').filter(({ flags }) =>
      /^--(drain-timeout|force|allow-no-room|allow-pending-pods|discard-volume)\b/.test(flags),
    ),
    ...KUBECONFIG_OPTIONS,
  ],
  async run(context, input) {
    return await (await import('./drill.ts')).drill(context, input)
  },
})
