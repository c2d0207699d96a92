/**
 * Suggests what the user meant by a command or option that Kobe does not have. Most of the listed words come from other
 * tools, or from a sibling command.
 */

import { closest } from '../../base/closest.ts'

/**
 * The suggestion for an unknown word: either a list of Kobe commands that do what was meant, or a sentence of advice if
 * no command does.
 */
type Answer = readonly string[] | string

/** Suggestions by unknown word. A key may list several words, separated by spaces, that share one suggestion. */
type Answers = Readonly<Record<string, Answer>>

const under = (parent: string, verbs: string): Answers =>
  Object.fromEntries(verbs.split(' ').map((verb) => [verb, [`${parent} ${verb}`]]))

const EDIT_POOL = 'a pool is a ClusterPool object: edit its manifest, and apply it with kubectl'
const LISTS: Answers = {
  'pool pools': ['pools'],
  'lease leases': ['list'],
  'cluster clusters': ['cluster list'],
  'node nodes': ['cluster show <cluster>'],
  'operation operations rollouts': ['node status'],
}

/** The suggestions for unknown commands, keyed by the parent command after which the word was typed. The empty key is the top level. */
const COMMANDS: Readonly<Record<string, Answers>> = {
  '': {
    rollout: ['node rollout', 'pool status'],
    upgrade: ['cluster upgrade', 'pool status'],
    'restart reboot': ['node rollout <cluster> --restart', 'pool restart'],
    'rollback revert': ['pool undo'],
    'drain patch': ['node maintain', 'node retire'],
    'leases ls ps': ['list'],
    get: ['list', 'pools', 'cluster list'],
    'describe show inspect why': ['explain', 'cluster show'],
    'info whoami': ['status'],
    'logs log': ['diagnostics', 'node report'],
    nodes: ['node status', 'cluster show'],
    clusters: ['cluster list'],
    'create new': ['lease', 'cluster create'],
    'delete rm remove return': ['release', 'cluster delete'],
    'run exec': ['with-lease'],
    'start serve init': ['up'],
    stop: ['down'],
    renew: ['extend'],
    'ui web dashboard': ['open'],
    kubeconfig: ['wait lease <lease> --kubeconfig <path>'],
    scale: ['cluster scale'],
    apply: EDIT_POOL,
    restore: 'unpack the archive of `kobe backup` with tar, and run `kobe up` in that folder',
    ...under('pool', 'undo history diff pause resume'),
    ...under('node', 'maintain retire rotate check drill freeze unfreeze cancel report'),
  },
  list: LISTS,
  status: {
    ...LISTS,
    'pool pools': ['pool status'],
    'cluster clusters': ['cluster show'],
    'node nodes': ['node status'],
  },
  lease: {
    'list ls': ['list'],
    'create new': ['lease <pool>'],
    'delete rm release return': ['release'],
    'extend renew': ['extend'],
    'status show describe explain': ['explain lease <lease>'],
    kubeconfig: ['wait lease <lease> --kubeconfig <path>'],
  },
  pool: {
    'rollback revert cancel abort': ['pool undo'],
    freeze: ['pool pause'],
    'unfreeze unpause continue': ['pool resume'],
    'rollout progress watch': ['pool status'],
    'rotate refresh recycle': ['pool restart'],
    'show describe get inspect info': ['pool explain'],
    'ls pools': ['pool list'],
    'revisions log logs': ['pool history'],
    preview: ['pool diff -f FILE'],
    lease: ['lease <pool>'],
    'scale resize': `${EDIT_POOL}; spec.size is the number of Ready members`,
    'create add apply edit set update upgrade': EDIT_POOL,
    'delete remove rm': 'a pool is a ClusterPool object: delete it with `kubectl delete clusterpool NAME`',
  },
  node: {
    'list ls get show': ['cluster show <cluster>', 'node status'],
    'describe inspect why': ['node explain'],
    'history operations watch wait progress': ['node status'],
    'log logs timeline': ['node report'],
    'diff preview': ['node plan', 'node check'],
    pause: ['node freeze'],
    unpause: ['node unfreeze'],
    'resume continue retry': ['node rollout <cluster> --resume', 'node unfreeze'],
    'restart reboot roll': ['node rollout <cluster> --restart', 'node maintain'],
    'update resize': ['node rollout'],
    'drain patch': ['node maintain', 'node retire'],
    replace: ['node rotate', 'node retire --replace'],
    'abort stop': ['node cancel'],
    'undo rollback revert':
      'apply the earlier settings with `kobe node rollout`, or the earlier image with `kobe node rotate`',
    add: ['cluster scale'],
    'remove delete rm': ['cluster scale', 'node retire'],
    ...under('cluster', 'upgrade scale'),
  },
  cluster: {
    'status describe get inspect info nodes explain': ['cluster show'],
    'ls clusters': ['cluster list'],
    'history operations watch wait': ['node status'],
    'add register import': ['cluster create'],
    'remove rm unregister': ['cluster delete'],
    'edit update': ['cluster set'],
    resize: ['cluster scale'],
    pause: ['node freeze'],
    'resume unpause': ['node unfreeze', 'node rollout <cluster> --resume'],
    'restart reboot': ['node rollout <cluster> --restart'],
    ...under('node', 'plan check rollout rotate freeze unfreeze cancel report'),
  },
  config: {
    'ls get show': ['config list', 'config view'],
    'add create': ['config set'],
    'delete rm': ['config remove'],
  },
  quarantine: { 'ls status show': ['quarantine list'] },
}

/** The verbs that users type when they only want to read something. */
const READING =
  'status list show get describe explain history plan diff check report pools view current inspect info logs'.split(' ')

/**
 * Returns advice for a `word` that is not among `commands`. `path` is the program's name, followed by the commands
 * before that word. A misspelt word is compared with the read-only verbs first, to avoid suggesting a command that
 * changes something.
 */
export function commandGuess(path: readonly string[], word: string, commands: readonly string[]): string | undefined {
  const [program, ...parents] = path
  const known = new Map(Object.entries(COMMANDS)).get(parents.join(' ')) ?? {}
  const answers = new Map<string, Answer>([
    ...Object.entries(known).flatMap(([words, answer]) => words.split(' ').map((one) => [one, answer] as const)),
    ...commands.map((name) => [name, [[...parents, name].join(' ')]] as [string, Answer]),
  ])
  const reading = READING.find((one) => word.length > 2 && one.startsWith(word)) ?? closest(word, READING)
  const misspelt = commands.length === 0 ? undefined : (reading ?? closest(word, commands) ?? swapped(word, commands))
  const answer = answers.get(word) ?? answers.get(misspelt ?? '')
  if (typeof answer !== 'object') return answer
  return `did you mean ${answer.map((command) => `\`${program} ${command}\``).join(' or ')}?`
}

/**
 * Returns the name that has the same letters as `word` in another order. `closest` misses this in a short word, because
 * two swapped letters count as two edits.
 */
function swapped(word: string, names: readonly string[]): string | undefined {
  const letters = (text: string): string => [...text].sort().join('')
  return names.find((name) => letters(name) === letters(word))
}

/** Maps an unknown option to the options that the user may have meant. The first of them that the command has is suggested. */
const OPTIONS: ReadonlyMap<string, readonly string[]> = new Map(
  Object.entries({
    '--version --kubernetes-version --revision --to-revision': ['--to', '--kubernetes'],
    '--watch -w': ['--wait'],
    '--duration --time --for --by': ['--ttl'],
    '--replicas --count --workers --nodes': ['--size'],
    '--force --confirm --assume-yes': ['--yes'],
    '--selector -l': ['--label'],
    '--json --format': ['--output'],
    '--detach -d --async --background': ['--detach', '--no-wait'],
  }).flatMap(([flags, meant]) => flags.split(' ').map((flag) => [flag, meant] as const)),
)

interface KnownOptions {
  /** The sibling commands that have the unknown option. */
  readonly owners: readonly string[]
  has(flag: string): boolean
}

export function optionGuess(path: readonly string[], flag: string, { owners, has }: KnownOptions): string | undefined {
  const help = `\`${path.join(' ')} --help\``
  const meant = OPTIONS.get(flag)?.find(has)
  if (meant !== undefined) return `did you mean ${meant}? ${help} lists the options`
  if (owners.length === 0) return undefined
  return `${flag} is an option of ${owners.map((owner) => `\`${owner}\``).join(', ')}; ${help} lists those of this command`
}
