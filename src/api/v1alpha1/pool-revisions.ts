/**
 * Defines the status fields of a ClusterPool that hold the history of its template and the effects of `kobe pool undo`
 * and `kobe pool pause`.
 */
import type { Static } from '@sinclair/typebox'
import { choice, count, flag, list, longCount, name, object, optional, text, timestamp } from '../field.ts'

export const SPEC_HASH = { pattern: '^[0-9a-f]{16}$' }

/** The number of recent revisions that a pool keeps. It also keeps older revisions that it still needs. */
export const MAX_REVISIONS = 10

export const JOB_RESULTS = ['passed', 'failed'] as const
export type JobResult = (typeof JOB_RESULTS)[number]

const REVISION_OUTCOMES = ['Progressing', 'Untried', 'Complete', 'Failed', 'Superseded'] as const

export const RevisionSchema = object('One change of the spec hash or of the readiness gates.', {
  number: count('Number of the revision. Numbers are never reused.', { minimum: 1 }),
  createdAt: timestamp('When Kobe first saw the revision.'),
  source: choice(
    ['Initial', 'Spec', 'BootstrapConfig', 'Restart', 'Kobe'],
    'What caused the revision. `Kobe` means a change in the operator, not in the pool.',
  ),
  changes: optional(
    list('The first few fields that the revision changed.', text('The path of a field, without its value.')),
  ),
  version: optional(
    object('Set if the revision changed the Kubernetes version.', {
      from: text('The version before.'),
      to: text('The version after.'),
    }),
  ),
  specHash: text('Digest of what the revision builds members from.', SPEC_HASH),
  template: text(
    'Digest of the template and its BootstrapConfigs. Restarting the pool or upgrading Kobe does not change it.',
    SPEC_HASH,
  ),
  gates: optional(text("Digest of the revision's readiness gates.", SPEC_HASH)),
  restart: optional(count('The value of the counter `status.restart` in this revision.')),
  outcome: choice(REVISION_OUTCOMES, 'The result of the upgrade to this revision.'),
  worked: optional(flag('Whether a member of the revision has been Ready with its addons started.')),
  undone: optional(flag('Whether `kobe pool undo` reverted the revision. Leases get no members of such a revision.')),
  reapplied: optional(
    list(
      'Changes that `kobe pool undo` had reverted and that this revision applies again.',
      text('The path of a field.'),
    ),
  ),
  jobs: optional(
    object('The results of the commands that `kobe with-lease` ran on members of the revision.', {
      passed: longCount('Commands that exited with 0.'),
      failed: longCount('Commands that failed.'),
    }),
  ),
})

export const PinSchema = object(
  'Set while `kobe pool undo` is in effect. The pool then ignores the template in its spec, and builds members from the earlier revision in `status.revision`.',
  {
    since: timestamp('When the undo was requested.'),
    from: count('The revision that the pool returns to after `kobe pool undo --clear`.'),
    template: optional(text('Digest of the template and BootstrapConfigs that `kobe pool undo` reverted.', SPEC_HASH)),
    spec: optional(
      text(
        "Digest of the spec's template when `kobe pool undo` ran. Kobe uses it to detect an edit of the template, which cancels the undo.",
        SPEC_HASH,
      ),
    ),
    gates: optional(
      text(
        'Digest of `spec.readinessGates` when `kobe pool undo` ran. Kobe uses it to detect an edit of that field, which cancels the undo.',
        SPEC_HASH,
      ),
    ),
    bootstraps: optional(
      list(
        'The BootstrapConfigs that the spec named when `kobe pool undo` ran.',
        object('One BootstrapConfig.', {
          name: name('Its name.'),
          digest: text('Digest of the BootstrapConfig at the time of `kobe pool undo`.', SPEC_HASH),
          undone: optional(
            flag(
              'Whether `kobe pool undo` reverted this BootstrapConfig. Editing a reverted BootstrapConfig cancels the undo.',
            ),
          ),
          waiting: optional(
            flag(
              'Whether the BootstrapConfig was edited after `kobe pool undo`. Kobe ignores that edit until the undo is cancelled.',
            ),
          ),
        }),
      ),
    ),
  },
)

export const PauseSchema = object('Set by `kobe pool pause`.', {
  since: timestamp('When the upgrade was paused.'),
  revision: count('The revision from which Kobe builds and leases members while the upgrade is paused.'),
  problem: optional(text('Why no member can be built from `pause.revision`. Leases then get the current revision.')),
})

export const UnstartedWorkloadSchema = object('One workload without a ready pod.', {
  workload: name('Kind, namespace and name of the workload, such as `Deployment shop/web`.'),
  addon: optional(name('The addon that installed it.')),
  pod: optional(name('A pod that is not ready.')),
  reason: optional(
    name('Why the pod is not ready, such as `ImagePullBackOff`. Absent while nothing is known to be wrong.'),
  ),
  message: optional(text('Human-readable cause.')),
})

export const TrialSchema = object(
  'Set while no member of the current template has become Ready with its addons started.',
  {
    first: optional(
      flag('Whether no template of the pool has worked yet. A pool from an earlier release of Kobe lacks this field.'),
    ),
    unstartedSince: optional(timestamp("When Kobe first saw that the template's addons had not started.")),
    workload: optional(
      object(
        'A workload of an addon that was seen to fail. It stays here when jobs take the members.',
        UnstartedWorkloadSchema.properties,
      ),
    ),
    failure: optional(text('Why the template counts as failed.')),
    undoTo: optional(count('The revision that `kobe pool undo` would return to.')),
  },
)

export type Revision = Static<typeof RevisionSchema>
export type Pin = Static<typeof PinSchema>
export type TrialStatus = Static<typeof TrialSchema>
