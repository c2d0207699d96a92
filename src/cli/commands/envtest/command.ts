import { rmSync, writeFileSync } from 'node:fs'
import { basename, join, resolve } from 'node:path'
import { errorMessage } from '../../../base/error-message.ts'
import { plural } from '../../../base/plural.ts'
import { shellQuoted } from '../../../base/shell-quoted.ts'
import { processEnv, type Variables } from '../../../config.ts'
import { LOG_FILE, type Setup } from '../../../embedded-kubernetes/envtest/setup.ts'
import { foreignProgram, readReports, writeStandIns } from '../../../embedded-kubernetes/envtest/stand-ins.ts'
import { type CommandContext, defineCommand, listOption, stringOption } from '../../define-command.ts'
import { errorLines } from '../../handle-error.ts'
import { requireServerRuntime } from '../../host/listener-options.ts'
import { DEFAULT_GRACE_PERIOD_MS, runChild } from '../../processes/run-child.ts'
import { EXIT, UserError, usageError } from '../../user-error.ts'

const MAX_FAILURES_SHOWN = 10

export const envtestCommand = defineCommand({
  offline: true,
  details: [
    "Kobe's API server takes the place of the kube-apiserver and etcd that controller-runtime's envtest starts, also if a Makefile sets",
    'KUBEBUILDER_ASSETS. Each envtest.Environment gets its own server, which ends with the test. As in envtest, no controllers run',
    'by default. No running Kobe is needed.',
    '',
    'A server does not start with a flag that it cannot honour. kobe names the flag when the command has ended. It also fails',
    'if no server was started at all. Your KUBECONFIG is hidden from the command, unless USE_EXISTING_CLUSTER=true.',
  ].join('\n'),
  examples: [
    ['kobe envtest -- make test', "run an operator's suite"],
    ['kobe envtest --gc -- go test ./...', 'with garbage collection and namespace deletion'],
    ['kobe envtest --install bin/kobe-envtest', 'print the variables for an IDE'],
  ],
  args: [{ name: 'command', description: 'command to run, after `--`', required: false, rest: true }],
  options: [
    { flags: '--gc', description: 'collect garbage, and finish deleting namespaces' },
    { flags: '--workloads', description: 'implies --gc: simulate nodes, pods and their controllers' },
    {
      flags: '--require-server',
      description: 'fail if no test started a server of Kobe (default, unless USE_EXISTING_CLUSTER is true)',
    },
    { flags: '--no-require-server', description: 'only warn if no test started a server' },
    {
      flags: '--ignore-flag <name>',
      description: 'start although this flag of kube-apiserver or etcd is not supported',
      repeatable: true,
    },
    {
      flags: '--install <folder>',
      description:
        "run no command: install Kobe's replacements for envtest's binaries in this folder, and print the variables to set",
      complete: 'file',
    },
  ],
  async run(context, input) {
    requireServerRuntime('envtest')
    const folder = stringOption(input, 'install')
    if (Boolean(folder) === Boolean(input.rest[0]))
      throw usageError(
        'give either a command or --install',
        'run `kobe envtest -- make test`, or `kobe envtest --install <folder>`',
      )
    const setup: Setup = {
      garbageCollection: input.options.gc === true,
      workloads: input.options.workloads === true,
      ignoredFlags: listOption(input, 'ignoreFlag').map((flag) => flag.replace(/^-+|=.*/g, '')),
    }
    const { requireServer } = input.options
    if (folder && requireServer) throw usageError('--require-server needs a command', 'leave it out with --install')
    return await (folder
      ? install(context, resolve(context.cwd, folder), setup)
      : runSuite(context, input.rest, setup, requireServer ?? !usesOwnCluster()))
  },
})

function install({ output }: CommandContext, folder: string, setup: Setup): Promise<undefined> {
  const foreign = writingTo(folder, () => foreignProgram(folder))
  if (foreign !== undefined)
    throw new UserError(`${foreign} would be overwritten`, {
      why: 'Kobe did not write it',
      fix: 'choose another folder',
    })
  const variables = writingTo(folder, () => writeStandIns(folder, setup, processEnv()))
  output.hint(`If a server does not start, ${join(folder, LOG_FILE)} says why.`)
  return output.result(variables, () => {
    for (const [name, value] of Object.entries(variables)) output.line(`${name}=${shellQuoted(value)}`)
  })
}

function writingTo<T>(folder: string, write: () => T): T {
  try {
    return write()
  } catch (cause) {
    const fix = 'name a folder that you can write to, with --install or TMPDIR'
    throw new UserError(`cannot write the stand-ins to ${folder}`, { why: errorMessage(cause), fix, cause })
  }
}

async function runSuite(
  context: CommandContext,
  command: readonly string[],
  setup: Setup,
  needsServer: boolean,
): Promise<number> {
  const { makeLocalFolder } = await import('../with-lease/local/local-folder.ts')
  const folder = resolve(await makeLocalFolder(context.output))
  try {
    const standIns = writingTo(folder, () => writeStandIns(folder, setup, processEnv()))
    const access = writingTo(folder, () => clusterAccess(context, folder))
    // Go's test cache ignores the environment variables that TestMain reads, so a test that passed on Kobe would count
    // as passed on the real binaries too, and the reverse. A unique GODEBUG setting prevents that: GODEBUG is always
    // part of the cache key, and Go ignores settings that it does not know.
    const GODEBUG = [processEnv()['GODEBUG'], `kobe=${basename(folder)}`].filter(Boolean).join(',')
    const variables = { ...standIns, ...access, GODEBUG }
    const exitCode = await runChild(context, command, { variables, gracePeriodMs: DEFAULT_GRACE_PERIOD_MS })
    return conclude(context, folder, exitCode, needsServer)
  } finally {
    // Deleting the folder also stops any API servers that the test command left running.
    rmSync(folder, { recursive: true, force: true, maxRetries: 3 })
  }
}

/** envtest compares the variable in the same way. */
const usesOwnCluster = (): boolean => processEnv()['USE_EXISTING_CLUSTER']?.toLowerCase() === 'true'

/** An empty kubeconfig is not enough, because clients then try the cluster of their pod, or a proxy on localhost:8080. */
const NO_CLUSTER = {
  apiVersion: 'v1',
  kind: 'Config',
  'current-context': 'kobe-envtest',
  contexts: [{ name: 'kobe-envtest', context: { cluster: 'none', user: 'none' } }],
  clusters: [{ name: 'none', cluster: { server: 'https://127.0.0.1:1' } }],
  users: [{ name: 'none', user: { token: 'none' } }],
}

/** The variables through which clients in a pod, Helm, Ansible and Terraform find a cluster without `KUBECONFIG`. */
const LEADS_TO_CLUSTER =
  /^(KUBERNETES_(SERVICE_.*|MASTER)|HELM_KUBE.*|K8S_AUTH_.*|KUBE_(CONFIG_PATHS?|CTX.*|HOST|TOKEN))$/

/** Returns the variables that keep the command away from the caller's own cluster, unless the caller has asked for it. */
function clusterAccess({ output }: CommandContext, folder: string): Variables {
  if (usesOwnCluster()) {
    output.note('kobe: USE_EXISTING_CLUSTER is true, so the tests run against your current cluster')
    return { USE_EXISTING_CLUSTER: 'true' }
  }
  const file = join(folder, 'kubeconfig')
  writeFileSync(file, JSON.stringify(NO_CLUSTER), { mode: 0o600 })
  const unset = Object.keys(processEnv()).filter((name) => LEADS_TO_CLUSTER.test(name))
  // Ansible ignores KUBECONFIG, and would otherwise read ~/.kube/config.
  return { ...Object.fromEntries(unset.map((name) => [name, undefined])), KUBECONFIG: file, K8S_AUTH_KUBECONFIG: file }
}

const NOT_STARTED = {
  message: 'no test started an API server of Kobe',
  why: 'no test reached envtest, or the suite used other binaries (Path, DownloadBinaryAssets) or an existing cluster (UseExistingCluster, KUBECONFIG)',
  fix: 'check that the command runs the suite, and leave those settings unset; if it needs no server, pass --no-require-server',
}

const notStarted = (needsServer: boolean) =>
  needsServer ? errorLines(NOT_STARTED) : `kobe: warning: ${NOT_STARTED.message}`

const expectsServer = (needsServer: boolean): boolean => needsServer || !usesOwnCluster()

/** Prints what Kobe's stand-ins for kube-apiserver and etcd reported during the tests, and returns the exit code of `kobe envtest`. */
function conclude({ output, signal }: CommandContext, folder: string, exitCode: number, needsServer: boolean): number {
  const started = readReports(folder, 'started')
  const refused = readReports(folder, 'refused')
  const failed = readReports(folder, 'failed')
  for (const message of failed.slice(0, MAX_FAILURES_SHOWN)) output.note(`kobe: a server reported: ${message}`)
  const fix = 'run this suite on real binaries; if its tests do not depend on a refused flag, pass --ignore-flag <name>'
  for (const message of refused) output.note(errorLines({ message, why: undefined, fix }))
  for (const message of readReports(folder, 'missing')) output.note(`kobe: ${message}`)
  const version = started[0]?.split(' ')[0]
  if (version)
    output.hint(`kobe: the tests used ${plural(started.length, 'API server')} with the API of Kubernetes ${version}`)
  else if (refused.length + failed.length === 0 && !signal.aborted && expectsServer(needsServer))
    output.note(notStarted(needsServer))
  const isUnmet = refused.length > 0 || (needsServer && started.length === 0)
  return exitCode === 0 && isUnmet ? EXIT.withLease : exitCode
}
