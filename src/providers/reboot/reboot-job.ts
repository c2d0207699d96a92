/**
 * Renders the Job that restarts a node once, and derives the machine's state from that Job.
 *
 * A restart kills the pod that requested it, so a failed Job does not mean a failed restart. A restart counts as failed
 * only if the container cannot start, if the script reports a failure, or if the node is still Ready well after the
 * last moment at which the script would have acted.
 */
import type { Job } from '../../api/builtin/batch.ts'
import type { Node } from '../../api/builtin/node.ts'
import { parseDuration } from '../../api/duration.ts'
import { hasReadyCondition } from '../../api/node-facts.ts'
import type { Draft } from '../../api/resource.ts'
import type { RebootSettings } from '../../api/v1alpha1/provider-settings.ts'
import { GROUP } from '../../api/v1alpha1/resources.ts'
import { DRAIN_LABELS } from '../../core/drain/filters.ts'
import { HOLDERS_FUNCTION } from '../../core/node-jobs/lock-check.ts'
import {
  componentLabels,
  jobName,
  KEPT_SECONDS,
  NODE_ANNOTATION,
  nodePodSpec,
  podOfJob,
  verbatim,
  whyNotRunning,
} from '../../core/node-jobs/node-pod.ts'
import type { ClusterPod, Machine, RebootOptions } from '../provider.ts'

export const REBOOT_COMPONENT = 'node-reboot'
const START_BY_ANNOTATION = `${GROUP}/start-by`
const DOWN_BY_ANNOTATION = `${GROUP}/down-by`

/** The exit code with which the script reports that it has certainly not restarted the node. */
export const NOT_RESTARTED = 64
/**
 * The grace period before a node that is still Ready counts as not restarted. A node that went down stays Ready for 50
 * s by default, and the rest allows for clock skew.
 */
const READY_LAG_MS = 90_000

/**
 * The script that restarts the node.
 * - It checks the boot ID and the deadline, because its pod may start late: after the restart, or after the rollout
 *   gave up and uncordoned the node.
 * - It reads the boot ID with the image's `cat`, because the node may not have that program. It tries /proc/1/root before
 *   the pod's own /proc, because a node that is itself a container has a boot ID that differs from the kernel's.
 * - It waits for package manager and shutdown locks, which may have been taken since the operation checked for them.
 * - It accepts an exit status above 128, which means that the shutdown killed the command with a signal.
 */
const SCRIPT = `${HOLDERS_FUNCTION}
fail() { echo "$*" | tee /dev/termination-log; exit ${NOT_RESTARTED}; }
id=/proc/sys/kernel/random/boot_id
boot=$(cat /proc/1/root$id 2>/dev/null || cat $id 2>&1) || fail "cannot read the boot ID: $boot"
[ "$boot" = "$BOOT_ID" ] || exit 0
[ "$(date +%s)" -le "$START_BY" ] || fail "it started after its deadline, by the clock of the node: $(date -u)"
while [ -z "$IGNORE_LOCKS" ] && held=$(holders) && [ -n "$held" ]; do
  [ "$(date +%s)" -lt "$START_BY" ] || fail "it was not restarted, because $held"
  sleep 2
done
output=$(nsenter -t 1 -m -- "$@" 2>&1)
status=$?
[ $status -eq 0 ] || [ $status -gt 128 ] || fail "$1 exited with $status: $output"
`

/** Returns the name of the Job for the node's current boot ID. Every attempt to restart that boot gets the same name. */
export const rebootJobName = ({ metadata: { name }, status }: Node): string =>
  jobName('reboot', name, `${name}/${status?.nodeInfo?.bootID}`)

export function renderRebootJob(settings: RebootSettings, node: Node, now: number, options: RebootOptions = {}) {
  const timeoutMs = parseDuration(settings.timeout) ?? 0
  const startBy = now + timeoutMs
  const labels = componentLabels(REBOOT_COMPONENT)
  // From systemd 257 on, shutdown inhibitors also block root, unless this option is given. Older versions accept the option too.
  const more = options.ignoreLocks && settings.command[0]?.endsWith('systemctl') ? ['--ignore-inhibitors'] : []
  const container = {
    name: 'reboot',
    image: settings.image,
    command: ['sh', '-c', verbatim(SCRIPT), 'kobe'],
    args: [...settings.command, ...more].map(verbatim),
    env: [
      { name: 'BOOT_ID', value: node.status?.nodeInfo?.bootID ?? '' },
      { name: 'START_BY', value: String(Math.floor(startBy / 1000)) },
      { name: 'IGNORE_LOCKS', value: options.ignoreLocks ? 'true' : '' },
    ],
    securityContext: { privileged: true, runAsUser: 0 },
  }
  return {
    metadata: {
      name: rebootJobName(node),
      namespace: settings.namespace,
      labels,
      annotations: {
        [NODE_ANNOTATION]: node.metadata.name,
        [START_BY_ANNOTATION]: new Date(startBy).toISOString(),
        [DOWN_BY_ANNOTATION]: new Date(startBy + timeoutMs).toISOString(),
      },
    },
    spec: {
      backoffLimit: 0,
      activeDeadlineSeconds: KEPT_SECONDS,
      ttlSecondsAfterFinished: KEPT_SECONDS,
      template: {
        metadata: { labels: { ...labels, [DRAIN_LABELS[0]]: 'skip' } },
        spec: {
          ...nodePodSpec(settings),
          nodeName: node.metadata.name,
          hostPID: true,
          priorityClassName: 'system-node-critical',
          restartPolicy: 'Never',
          containers: [container],
        },
      },
    },
  } satisfies Draft<Job>
}

type RebootState = Pick<Machine, 'state' | 'activity' | 'failure'>

/** Derives a machine's state from its reboot Job. `job` must be the Job for the boot ID that the node currently reports. */
export function rebootState(node: Node, job: Job, pods: readonly ClusterPod[], now: number): RebootState {
  const { namespace, name, annotations } = job.metadata
  const title = `Job ${namespace}/${name}`
  const pod = podOfJob(job, pods)
  const { running, terminated } = pod?.status?.containerStatuses?.[0]?.state ?? {}
  if (terminated?.exitCode === NOT_RESTARTED || terminated?.reason === 'StartError')
    return failed(`${terminated.message?.trim()} (${title})`)
  // If the pod has been deleted, the Job's counters show whether it may have run.
  const mayHaveRun =
    pod === undefined ? Boolean(job.status?.succeeded || job.status?.failed) : (running ?? terminated) !== undefined
  const activity = mayHaveRun
    ? `${title} ran the restart command`
    : `${title} has not reported a start: ${whyNotRunning(pod)}`
  if (!hasReadyCondition(node)) return { state: 'Starting', activity: 'the node is down' }
  const deadline = Date.parse(String(annotations?.[mayHaveRun ? DOWN_BY_ANNOTATION : START_BY_ANNOTATION]))
  if (now > deadline + READY_LAG_MS) return failed(`the node is still up after provider.reboot.timeout; ${activity}`)
  return { state: 'Starting', activity }
}

const failed = (message: string): RebootState => ({ state: 'Running', failure: { code: 'Refused', message } })
