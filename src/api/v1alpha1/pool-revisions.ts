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
  createdAt: timestamp('When Kobe first saw it.'),
  source: choice(['Initial', 'Spec', 'BootstrapConfig', 'Restart', 'Kobe'], 'What made the change.'),
  changes: optional(list('The first changed fields.', text('The path of a field, without its value.'))),
  version: optional(
    object('Set if the revision changed the Kubernetes version. No other value of a template is recorded.', {
      from: text('The version before.'),
      to: text('The version after.'),
    }),
  ),
  specHash: text('Spec hash of its members.', SPEC_HASH),
  template: text(
    'Digest of the template and its BootstrapConfigs. `kobe pool restart` and upgrades of Kobe do not change it.',
    SPEC_HASH,
  ),
  gates: optional(text('Digest of its readiness gates.', SPEC_HASH)),
  restart: optional(count('The value that `status.restart` has with this revision.')),
  outcome: choice(REVISION_OUTCOMES, 'The result of the upgrade to this revision.'),
  worked: optional(flag('Whether one of its members has been Ready with its addons started.')),
  undone: optional(flag('Whether the revision was undone. If so, its idle members are not leased.')),
  reapplied: optional(list('Undone changes that this revision has applied again.', text('The path of a field.'))),
  jobs: optional(
    object('The results that `kobe with-lease` has reported.', {
      passed: longCount('Commands that exited with 0.'),
      failed: longCount('Commands that failed.'),
    }),
  ),
})

export const PinSchema = object(
  'Set by `kobe pool undo`, which pins the pool to `status.revision` in place of its spec.',
  {
    since: timestamp('When it was set.'),
    from: count('The revision that the pool returns to when the pin is cleared.'),
    template: optional(text('Digest of the undone manifest, with its BootstrapConfigs.', SPEC_HASH)),
    spec: optional(text("Digest of the undone manifest's template alone. The pin ends when it changes.", SPEC_HASH)),
    gates: optional(text("Digest of the undone manifest's readiness gates. The pin ends when it changes.", SPEC_HASH)),
    bootstraps: optional(
      list(
        'The BootstrapConfigs of the undone manifest.',
        object('One BootstrapConfig.', {
          name: name('Its name.'),
          digest: text('Digest of its content at the time of the undo.', SPEC_HASH),
          undone: optional(flag('Whether the undo reverted this BootstrapConfig. If so, editing it ends the pin.')),
          waiting: optional(
            flag('Whether the BootstrapConfig was edited after the undo. The edit applies when the pin ends.'),
          ),
        }),
      ),
    ),
  },
)

export const PauseSchema = object('Set by `kobe pool pause`.', {
  since: timestamp('When it was set.'),
  revision: count('The revision that leases get, and that the pool is refilled from.'),
  problem: optional(text('Why `revision` cannot be built. The pool then serves the current revision.')),
})

export const TrialSchema = object('What is known about a current template that has not worked yet.', {
  unstartedSince: optional(timestamp("When Kobe first saw that the template's addons had not started.")),
  failure: optional(text('Why the template counts as failed.')),
  undoTo: optional(count('The revision that `kobe pool undo` would return to.')),
})

export type Revision = Static<typeof RevisionSchema>
export type Pin = Static<typeof PinSchema>
export type TrialStatus = Static<typeof TrialSchema>
