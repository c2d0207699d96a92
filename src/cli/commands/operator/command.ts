import { delimiter, resolve } from 'node:path'
import { omitUndefined } from '../../../base/omit-undefined.ts'
import { parseLogLevel, parsePort } from '../../../config.ts'
import { defineCommand, stringOption } from '../../define-command.ts'
import { LISTENER_OPTIONS, listenerOptions, requireServerRuntime } from '../../host/listener-options.ts'
import { STATELESS_OPTIONS, statelessOptions } from './stateless-options.ts'

export const operatorCommand = defineCommand({
  offline: true,
  details: [
    'Several replicas can share a host cluster. All serve the HTTP API; one is the leader, and another takes over',
    'if it fails. Logs go to stdout as JSON lines.',
  ].join('\n'),
  examples: [
    [
      'kobe operator --kubeconfig .kobe/host.kubeconfig --state-dir .kobe --https-port 0 --http-port 0',
      'a second replica next to `kobe up`',
    ],
  ],
  options: [
    { flags: '--kubeconfig <path>', description: 'host cluster (default: KUBECONFIG, else the pod it runs in)' },
    {
      flags: '--namespace <name>',
      description: 'namespace of all objects (default: OPERATOR_NAMESPACE, else kobe-system)',
    },
    {
      flags: '--state-dir <path>',
      description: 'directory for embedded members and certificates (default: KOBE_STATE_DIR, else ./.kobe)',
    },
    ...LISTENER_OPTIONS,
    ...STATELESS_OPTIONS,
    { flags: '--https-port <port>', description: 'HTTPS port; 0 picks a free one', default: '7443' },
    {
      flags: '--http-port <port>',
      description: 'plain HTTP port, loopback only; 0 picks a free one',
      default: '7080',
    },
    { flags: '--no-install-crds', description: 'do not install or update the CustomResourceDefinitions' },
    { flags: '--log-level <level>', description: 'debug, info, warn or error (default: KOBE_LOG_LEVEL, else info)' },
  ],
  async run(context, input) {
    requireServerRuntime('operator')
    const { runOperatorCommand } = await import('./run-operator.ts')
    const level = stringOption(input, 'logLevel')
    const named = stringOption(input, 'kubeconfig')
    const kubeconfig = named === undefined ? context.env.kubeconfig?.split(delimiter).filter(Boolean) : [named]
    await runOperatorCommand(
      omitUndefined({
        kubeconfig: kubeconfig?.map((path) => resolve(context.cwd, path)),
        inCluster: context.env.inCluster,
        namespace: stringOption(input, 'namespace') ?? context.env.namespace,
        stateDir: resolve(context.cwd, stringOption(input, 'stateDir') ?? context.env.stateDir),
        stateless: statelessOptions(input),
        ...listenerOptions(context, input),
        httpsPort: parsePort(stringOption(input, 'httpsPort') ?? '7443', '--https-port'),
        httpPort: parsePort(stringOption(input, 'httpPort') ?? '7080', '--http-port'),
        installCrds: input.options.installCrds !== false,
        logLevel: level === undefined ? context.env.logLevel : parseLogLevel(level, '--log-level'),
        syncImage: context.env.syncImage,
        nodeName: context.env.nodeName,
      }),
      context.signal,
    )
  },
})
