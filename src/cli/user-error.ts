/**
 * Defines the CLI's exit codes, and the errors that a user can act on. Any other uncaught error is a bug, and is
 * printed with its stack.
 */
import type { KobeError } from '../client/errors.ts'

/** Exit codes of the CLI; docs/reference/cli.md lists them. */
export const EXIT = {
  ok: 0,
  failure: 1,
  usage: 2,
  auth: 3,
  notFound: 4,
  timeout: 5,
  unavailable: 6,
  quota: 7,
  stalled: 8,
  operationFailed: 9,
  operationCancelled: 10,
  refused: 11,
  unproven: 12,
  faulty: 13,
  doubtful: 14,
  handedOver: 15,
  /** The code for Kobe's own failures in `kobe with-lease` and `kobe envtest`, where the lower codes belong to the wrapped command. */
  withLease: 125,
  hangup: 129,
  interrupted: 130,
  terminated: 143,
} as const

export type ExitCode = (typeof EXIT)[keyof typeof EXIT]

/** The meaning of each exit code, as printed in docs/reference/cli.md. */
export const EXIT_MEANINGS: Readonly<Record<ExitCode, string>> = {
  0: 'done',
  1: 'any other failure; for `kobe pool diff`, only that a pool would roll',
  2: 'usage or configuration error: unknown command, missing argument, invalid value, unknown target',
  3: 'not authenticated, or not allowed',
  4: 'no such pool, lease, cluster or operation',
  5: 'timed out',
  6: 'Kobe is unreachable or unavailable, or the lease ended before it was ready',
  7: 'lease quota reached',
  8: "stalled, or a pool's upgrade has failed: someone has to fix the cause",
  9: 'the node operation failed, or left out nodes that you did not exclude; nodes that were already done keep their changes',
  10: "the node operation was cancelled or superseded, or a pool's upgrade was undone or superseded",
  11: 'rejected with no changes: another operation holds the cluster, its state does not allow this, the settings are invalid, or a pool has no such revision to return to',
  12: 'the cluster is not proven to be gone',
  13: '`kobe doctor` found an error, `kobe node check` a blocked node, or `kobe node status --fail-on-overdue` an overdue one',
  14: '`kobe doctor` or `kobe node check` has warnings, or could not make a check; `kobe node drill` is inconclusive',
  15: "`kobe node maintain` has handed its own node to its Job's next pod, which only happens with `KOBE_HAND_OVER=true`",
  125: '`kobe with-lease` got no cluster, lost it, or failed otherwise, or a server of `kobe envtest` refused a flag; other codes come from their command (126: not executable, 127: not found, 128 + n: killed by signal n)',
  129: 'ended by a hangup (SIGHUP)',
  130: 'interrupted (SIGINT, Ctrl-C)',
  143: 'terminated (SIGTERM)',
}

/**
 * `UnfinishedRun` marks an error whose advice says how to continue, repeat or give up a run of `kobe node maintain` or
 * `kobe node retire`.
 */
type UserErrorCode = 'UnfinishedRun'

interface UserErrorOptions {
  /** The cause, if the message does not make it obvious. */
  readonly why?: string | undefined
  /** The advice on what to do about the error, printed after `fix:`. */
  readonly fix?: string | undefined
  /** A command line that follows the advice. It is printed on a line of its own, and never wrapped. */
  readonly run?: string | undefined
  /** A second way on, and its command line. */
  readonly otherwise?: Readonly<Record<'fix' | 'run', string>> | undefined
  readonly exitCode?: ExitCode
  readonly code?: UserErrorCode | undefined
  readonly cause?: unknown
}

export class UserError extends Error {
  override readonly name = 'UserError'
  readonly why: string | undefined
  readonly fix: string | undefined
  readonly run: string | undefined
  readonly otherwise: UserErrorOptions['otherwise']
  readonly exitCode: ExitCode
  readonly code: UserErrorCode | undefined

  constructor(message: string, options: UserErrorOptions = {}) {
    super(message, options.cause === undefined ? undefined : { cause: options.cause })
    this.why = options.why
    this.fix = options.fix
    this.run = options.run
    this.otherwise = options.otherwise
    this.code = options.code
    this.exitCode = options.exitCode ?? EXIT.failure
  }
}

export const usageError = (message: string, fix?: string): UserError =>
  new UserError(message, { fix, exitCode: EXIT.usage })

const CODE_EXITS: Readonly<Record<Exclude<KobeError['code'], 'refused'>, ExitCode>> = {
  config: EXIT.usage,
  file: EXIT.failure,
  unreachable: EXIT.unavailable,
  timeout: EXIT.timeout,
  ended: EXIT.unavailable,
  stalled: EXIT.stalled,
}

/** Converts an error of the API client to a UserError, with an exit code and advice on what to do next. */
export function userErrorOf(error: KobeError): UserError {
  const { exitCode, fix } = error.code === 'refused' ? adviceFor(error) : { exitCode: CODE_EXITS[error.code] }
  return new UserError(messageOf(error), { why: error.why, fix: error.fix ?? fix, exitCode, cause: error })
}

/**
 * Returns the error's message. If the error refuses a pool, "profile" is replaced by "pool", because the HTTP API's
 * error texts call a pool a profile.
 */
function messageOf({ reason = '', message }: KobeError): string {
  const isAboutPool = ['pool_not_found', 'pool_forbidden', 'invalid_profile'].includes(reason)
  return isAboutPool ? message.replace(/profile/i, 'pool') : message
}

const LIST_POOLS = '`kobe pools` lists the pools available to you'
const EXPLAIN_POOL = '`kobe explain pool` shows why its members fail'

interface ExitAdvice {
  readonly exitCode: ExitCode
  readonly fix?: string
}

const BY_REASON: Readonly<Record<string, ExitAdvice>> = {
  pool_not_found: { exitCode: EXIT.notFound, fix: LIST_POOLS },
  invalid_profile: { exitCode: EXIT.usage, fix: LIST_POOLS },
  pool_exhausted: { exitCode: EXIT.stalled, fix: EXPLAIN_POOL },
  capacity_blocked: { exitCode: EXIT.stalled, fix: EXPLAIN_POOL },
  pool_paused: { exitCode: EXIT.stalled, fix: 'resume the pool, or leave out --fresh' },
  pool_command_refused: {
    exitCode: EXIT.refused,
    fix: '`kobe pool history` lists the revisions; you can also apply an earlier manifest',
  },
  invalid_manifest: { exitCode: EXIT.usage, fix: 'correct the file; docs/reference/kinds/ lists the fields' },
  invalid_alias: { exitCode: EXIT.usage },
  invalid_ttl: { exitCode: EXIT.usage },
  invalid_request: { exitCode: EXIT.usage, fix: 'correct that value and run the command again' },
  quota_exhausted: {
    exitCode: EXIT.quota,
    fix: 'release a lease you no longer need: `kobe list`, then `kobe release <id>`; or pass --wait-for-quota',
  },
  alias_in_use: {
    exitCode: EXIT.failure,
    fix: 'release that lease, choose another --name, or reuse it with --ensure',
  },
  fork_pending: {
    exitCode: EXIT.failure,
    fix: 'run `kobe wait <fork>` or `kobe release <fork>`, then release it again',
  },
  cleanup_mode_unsupported: {
    exitCode: EXIT.failure,
    fix: 'remove --verified, or use an eligible pool and no --diagnostics',
  },
  receipt_not_found: { exitCode: EXIT.notFound, fix: 'only clusters leased with --verified get a receipt' },
  receipt_not_final: { exitCode: EXIT.unproven, fix: 'acknowledge it once it is verified or abandoned' },
  quarantine_not_found: { exitCode: EXIT.notFound, fix: '`kobe quarantine list` shows the quarantined members' },
  extension_budget_exhausted: {
    exitCode: EXIT.failure,
    fix: 'lease another cluster before this one ends, or ask for a higher maxExtensions',
  },
  diagnostics_not_found: {
    exitCode: EXIT.notFound,
    fix: 'diagnostics are captured when a lease ends, and only if --diagnostics or the pool enables them',
  },
  route_not_found: {
    exitCode: EXIT.unavailable,
    fix: 'the server is older than this command (see `kobe version`); update the operator',
  },
  cluster_not_found: { exitCode: EXIT.notFound, fix: '`kobe cluster list` shows the clusters available to you' },
  operation_not_found: { exitCode: EXIT.notFound, fix: '`kobe node status` lists recent operations' },
  cluster_busy: {
    exitCode: EXIT.refused,
    fix: 'watch the running operation with `kobe node status <cluster> --follow`, or stop it with `kobe node cancel <cluster>`; a second cancel gives up on the nodes that are not back',
  },
  plan_changed: { exitCode: EXIT.refused, fix: 'run the command again, and read its new plan' },
  maintenance_unfinished: {
    exitCode: EXIT.refused,
    fix: 'wait for that run, or stop it; with --context, `kobe node status` shows it and `kobe node cancel` stops it. If it is gone, use --resume or --abort',
  },
  frozen_by_policy: {
    exitCode: EXIT.refused,
    fix: 'edit its manifest, or run `kubectl edit managedcluster <cluster>`',
  },
  cluster_state_refused: {
    exitCode: EXIT.refused,
    fix: 'check its state with `kobe cluster show <cluster>`; if it is stopped, run `kobe cluster start <cluster>`',
  },
  operation_unsupported: {
    exitCode: EXIT.refused,
    fix: "the cluster's provider or this operator does not support it; `kobe cluster show <cluster>` names the provider",
  },
  cluster_exists: {
    exitCode: EXIT.refused,
    fix: '`kobe cluster show <cluster>` shows it; choose another name, or change it with kubectl',
  },
  invalid_kubeconfig: {
    exitCode: EXIT.refused,
    fix: 'create a self-contained one with `kubectl config view --flatten --minify --raw`',
  },
  credentials_refused: {
    exitCode: EXIT.refused,
    fix: 'renew the credentials, or let `kobe cluster create --admin-kubeconfig` set up an account',
  },
  selector_refused: { exitCode: EXIT.refused, fix: '`kobe cluster show <cluster>` lists the nodes' },
  scale_refused: { exitCode: EXIT.refused, fix: '`kobe cluster show <cluster>` lists the groups and nodes' },
  upgrade_refused: { exitCode: EXIT.refused, fix: 'docs/reference/cluster-upgrades.md explains each check' },
  settings_refused: {
    exitCode: EXIT.refused,
    fix: 'choose other settings; `kobe cluster show <cluster>` lists the current ones',
  },
  cluster_forbidden: {
    exitCode: EXIT.auth,
    fix: 'ask for an AccessPolicy with a rule that grants it: `clusters: [{names: [...], verbs: [...]}]`',
  },
}

const BY_STATUS: Readonly<Record<number, ExitAdvice>> = {
  401: { exitCode: EXIT.auth },
  403: { exitCode: EXIT.auth, fix: 'ask for an AccessPolicy that allows it' },
  404: { exitCode: EXIT.notFound, fix: 'check the name with `kobe pools` or `kobe list`' },
  429: { exitCode: EXIT.unavailable, fix: 'try again in a moment' },
}

function adviceFor({ status = 0, reason = '' }: KobeError): ExitAdvice {
  const known = BY_REASON[reason] ?? BY_STATUS[status]
  if (known !== undefined) return known
  return status >= 500
    ? { exitCode: EXIT.unavailable, fix: 'check `kobe status` and the operator log' }
    : { exitCode: EXIT.failure }
}
