/**
 * Points the user's commands at the cluster of the run. kubectl has no variable for a context. It takes the current context
 * from the first file in KUBECONFIG that has one, and the clients of Python and JavaScript take it from the last. Kobe
 * puts a file that selects the context at both ends, and copies no credential.
 */

import { hash } from 'node:crypto'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { delimiter, join, resolve } from 'node:path'
import { errorMessage } from '../../../../base/error-message.ts'
import { contentOf } from '../../../../client/save-file.ts'
import type { Variables } from '../../../../config.ts'
import { KubeconfigError } from '../../../../kube/client/connection.ts'
import { SERVICE_ACCOUNT_DIR } from '../../../../kube/client/in-cluster.ts'
import { type Fields, fieldsOf, text } from '../../../../kube/client/kubeconfig-fields.ts'
import { readKubeconfigFiles } from '../../../../kube/client/kubeconfig-files.ts'
import type { UserCluster } from '../../../host/user-cluster.ts'
import { UserError } from '../../../user-error.ts'

type RunCluster = Pick<UserCluster, 'context' | 'server' | 'credentials'>

interface KubeconfigFiles {
  readonly ofRun: readonly string[]
  /** The files that kubectl would read outside of the run. */
  readonly ofCaller: readonly string[]
}

/** Returns the merged kubeconfig, which is empty if kubectl could not use these files either. */
function readConfig(files: readonly string[]): Fields {
  try {
    return readKubeconfigFiles(files)
  } catch (error) {
    if (error instanceof KubeconfigError) return {}
    throw error
  }
}

const entriesOf = (config: Fields, part: string): Fields[] => [config[`${part}s`] ?? []].flat().map(fieldsOf)

const entryOf = (config: Fields, part: string, name: unknown): Fields =>
  fieldsOf(entriesOf(config, part).find((entry) => entry['name'] === name)?.[part])

/** Returns the server of the current context in the form of `UserCluster.server`, which is safe to print. */
function currentServer(config: Fields): string | undefined {
  const { cluster } = entryOf(config, 'context', config['current-context'])
  const url = URL.parse(text(entryOf(config, 'cluster', cluster), 'server') ?? '')
  return url === null ? undefined : url.origin + url.pathname.replace(/\/$/, '')
}

const isElsewhere = (own: { context: string; server: string | undefined }, { context, server }: RunCluster): boolean =>
  own.context !== '' && (own.context !== context || own.server !== server)

/** The first file to define a name wins, so a shared name would lead a context of the second kubeconfig into the wrong cluster. */
const shareNames = (first: Fields, second: Fields): boolean =>
  ['cluster', 'user'].some((part) => {
    const names = new Set(entriesOf(first, part).map(({ name }) => name))
    return entriesOf(second, part).some(({ name }) => names.has(name))
  })

/** Gives the pod's ServiceAccount a context, so that `kubectl --context {context}` also works in a pod. */
const podEntries = ({ context: name, server }: RunCluster): Fields => ({
  contexts: [{ name, context: { cluster: name, user: name } }],
  clusters: [{ name, cluster: { server, 'certificate-authority': join(SERVICE_ACCOUNT_DIR, 'ca.crt') } }],
  users: [{ name, user: { tokenFile: join(SERVICE_ACCOUNT_DIR, 'token') } }],
})

/** The variables with which Ansible, Helm and Terraform's provider choose a context, whatever the kubeconfig says. */
const CONTEXT_VARIABLES = ['K8S_AUTH_CONTEXT', 'HELM_KUBECONTEXT', 'KUBE_CTX']

/**
 * Returns the variables that would otherwise lead a program into another cluster. They are not always set, because they
 * would also apply to a step that names a kubeconfig of its own. In a pod, Ansible prefers the pod's cluster unless it is given a context.
 */
function overridesIn(env: Variables, context: string, kubeconfig: string, usesPod: boolean): Record<string, string> {
  const prefersPod = !usesPod && !!env['KUBERNETES_SERVICE_HOST']
  const names = CONTEXT_VARIABLES.filter((name) => env[name] || (prefersPod && name === 'K8S_AUTH_CONTEXT'))
  return {
    ...Object.fromEntries(names.map((name) => [name, context])),
    ...(env['K8S_AUTH_KUBECONFIG'] && { K8S_AUTH_KUBECONFIG: kubeconfig }),
  }
}

export class CommandCluster {
  /** The value of `{context}`. */
  readonly context: string
  /** The current context outside of the run, if it is not the run's. */
  readonly otherContext: { readonly context: string; readonly server: string | undefined } | undefined
  readonly #firstFile: string
  readonly #files: readonly string[]
  readonly #ofCaller: Readonly<Record<string, string>>
  /** Whether the commands reach the run's cluster even without a file that selects it. */
  readonly #isCurrent: boolean
  readonly #overrides: (kubeconfig: string) => Record<string, string>
  /** The temporary folders, by their parents. */
  readonly #folders = new Map<string, string>()
  readonly #inUse = new Set<string>()

  constructor(cluster: RunCluster, { ofRun, ofCaller }: KubeconfigFiles, env: Variables) {
    const { context } = cluster
    const usesPod = cluster.credentials.inCluster === true
    const [run, caller] = [readConfig(ofRun), readConfig(ofCaller)]
    const own = { context: text(caller, 'current-context') ?? '', server: currentServer(caller) }
    const isOther = isElsewhere(own, cluster)
    // The caller's files stay in the list if they can, so that a command may still name one of their contexts.
    const keepsCaller = entriesOf(caller, 'context').length > 0 && !shareNames(run, caller)
    const first = { apiVersion: 'v1', kind: 'Config', 'current-context': context }
    this.context = context
    this.otherContext = isOther ? own : undefined
    this.#firstFile = JSON.stringify(usesPod ? { ...first, ...podEntries(cluster) } : first)
    this.#files = usesPod ? [] : [...ofRun, ...(keepsCaller ? ofCaller : [])]
    this.#ofCaller = { KOBE_CALLER_CONTEXT: own.context, KOBE_CALLER_KUBECONFIG: ofCaller.join(delimiter) }
    this.#isCurrent = usesPod || (run['current-context'] === context && !isOther)
    this.#overrides = (kubeconfig) => overridesIn(env, context, kubeconfig, usesPod)
  }

  /**
   * Returns the environment variables for one start of `command`, and a function to call when that has ended. Each start has
   * a file of its own, because `kubectl config use-context` writes to it, and must not redirect another command. Only
   * the next start of the same command line reuses the file.
   * @throws UserError if no file can be written, and kubectl would reach another cluster without one.
   */
  open(command: readonly string[], node = ''): { variables: Record<string, string>; close(): void } {
    let name = hash('sha256', JSON.stringify([node, command]))
    while (this.#inUse.has(name)) name = hash('sha256', name)
    const selecting = this.#write(name)
    const KUBECONFIG = [...selecting, ...this.#files, ...(this.#files.length > 0 ? selecting : [])].join(delimiter)
    const own = KUBECONFIG !== '' && { KUBECONFIG, KOBE_KUBE_CONTEXT: this.context, ...this.#overrides(KUBECONFIG) }
    this.#inUse.add(name)
    return { variables: { ...this.#ofCaller, ...own }, close: () => this.#inUse.delete(name) }
  }

  /** Removes the temporary files. */
  close(): void {
    for (const folder of this.#folders.values()) rmSync(folder, { recursive: true, force: true })
  }

  #write(name: string): string[] {
    let cause: unknown
    // The temporary folder may be full, or read-only as in a hardened pod.
    for (const parent of [resolve(tmpdir()), '/dev/shm']) {
      try {
        return [this.#writeUnder(parent, name)]
      } catch (error) {
        cause ??= error
      }
    }
    if (this.#isCurrent) return []
    throw new UserError(`cannot write the file that makes kubectl use context ${this.context} in your commands`, {
      why: errorMessage(cause),
      fix: 'set TMPDIR to a writable directory',
      cause,
    })
  }

  #writeUnder(parent: string, name: string): string {
    const folder = this.#folders.get(parent) ?? mkdtempSync(join(parent, 'kobe-context-'))
    this.#folders.set(parent, folder)
    const path = join(folder, name)
    // An intact file is left alone, because a background process of an earlier start may be reading it.
    if (contentOf(path)?.toString() !== this.#firstFile) writeFileSync(path, this.#firstFile, { mode: 0o600 })
    return path
  }
}
