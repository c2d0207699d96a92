import { defineCommand } from '../../define-command.ts'
import { requireServerRuntime } from '../../host/listener-options.ts'

export const demoCommand = defineCommand({
  offline: true,
  details: [
    'Starts a Kobe, leases a cluster, and changes the pool while that cluster keeps answering. Then it replaces the workers of a',
    'simulated cluster, where a disruption budget holds up a drain, and stops a bad patch at its first node.',
    'It prints each command, and at the end what it has measured.',
    '',
    'It takes about a minute, and needs only Node.js. It uses free ports and a temporary folder, ignores any other Kobe, and removes',
    'everything, also after Ctrl-C. It exits with 1 if a request to the leased cluster fails or a budget is exceeded.',
  ].join('\n'),
  examples: [
    ['kobe demo', 'watch a pool and nodes roll'],
    ['kobe demo --keep', 'and then try commands of your own'],
  ],
  options: [{ flags: '--keep', description: 'leave Kobe running after the demo, and print a link to its web page' }],
  async run(context, input) {
    requireServerRuntime('demo')
    await (await import('./run-demo.ts')).runDemo(context, input.options.keep === true)
  },
})
