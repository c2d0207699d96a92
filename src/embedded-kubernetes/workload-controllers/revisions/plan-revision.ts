/**
 * Records the pod templates of a StatefulSet or DaemonSet as ControllerRevisions, which `kubectl rollout history` and
 * `kubectl rollout undo` read. The current template always has the highest revision number, so a rollback renumbers the
 * old revision.
 */
import { isDeepStrictEqual } from 'node:util'
import { CONTROLLER_REVISIONS, type ControllerRevision } from '../../../api/builtin/apps.ts'
import type { PodTemplate } from '../../../api/builtin/pod.ts'
import type { Draft, KubeObject, ResourceType } from '../../../api/resource.ts'
import { sorted } from '../../../base/canonical-json.ts'
import { omitUndefined } from '../../../base/omit-undefined.ts'
import type { Action } from '../engine/plan.ts'
import { ownerReferenceTo } from '../objects/pods.ts'
import { templateHash } from '../objects/template-hash.ts'

/**
 * The label that identifies the template of a pod or revision. It holds the revision's name on a StatefulSet's pods,
 * and otherwise the template's hash.
 */
export const REVISION_HASH_LABEL = 'controller-revision-hash'

interface RevisionPlan {
  readonly name: string
  readonly hash: string
  readonly actions: readonly Action<'ControllerRevision'>[]
}

interface Owner {
  readonly type: ResourceType
  readonly object: KubeObject & { readonly spec: { readonly template: PodTemplate } }
  readonly revisions: readonly ControllerRevision[]
}

export function planRevision({ type, object, revisions }: Owner): RevisionPlan {
  const { template } = object.spec
  const next = Math.max(0, ...revisions.map(({ revision }) => revision)) + 1
  const present = revisions.find((one) => isRevisionOf(one, template))
  const hash = present?.metadata.labels?.[REVISION_HASH_LABEL] ?? templateHash(template)
  const name = present?.metadata.name ?? `${(object.metadata.name).slice(0, 223)}-${hash}`
  if (present === undefined) {
    const created = renderRevision({ type, object, name, hash, revision: next })
    return { name, hash, actions: [{ kind: 'Create', type: CONTROLLER_REVISIONS, object: created }] }
  }
  if (present.revision === next - 1) return { name, hash, actions: [] }
  const moved: ControllerRevision = { ...present, revision: next }
  return { name, hash, actions: [{ kind: 'Replace', type: CONTROLLER_REVISIONS, object: moved }] }
}

/** Returns the template of a revision, without the patch directive that it is stored with. */
export function templateOf(revision: ControllerRevision | undefined): PodTemplate | undefined {
  const kept = revision?.data?.spec?.template
  if (kept === undefined) return undefined
  const { metadata, spec } = kept
  return omitUndefined({ metadata, spec })
}

function isRevisionOf(revision: ControllerRevision, template: PodTemplate): boolean {
  const kept = templateOf(revision)
  return kept !== undefined && isDeepStrictEqual(plain(kept), plain(template))
}

function plain({ metadata, spec }: PodTemplate): object {
  const { labels = {}, annotations = {}, finalizers = [] } = metadata ?? {}
  return JSON.parse(JSON.stringify({ labels, annotations, finalizers, spec }))
}

interface Rendered {
  readonly type: ResourceType
  readonly object: Owner['object']
  readonly name: string
  readonly hash: string
  readonly revision: number
}

function renderRevision({ type, object, name, hash, revision }: Rendered): Draft<ControllerRevision> {
  const { template } = object.spec
  const { namespace, annotations } = object.metadata
  // The template is stored as a strategic merge patch, because `kubectl rollout undo` sends it as one. Its keys are
  // sorted, because Go clients find the current revision by comparing its bytes with a patch of their own, which has
  // sorted keys.
  const patch = sorted({ ...template, $patch: 'replace' }) as PodTemplate
  return {
    metadata: omitUndefined({
      name,
      namespace,
      labels: { ...template.metadata?.labels, [REVISION_HASH_LABEL]: hash },
      // The workload's annotations are copied, because `kubectl rollout history` reads the change cause from the revision.
      annotations,
      ownerReferences: [ownerReferenceTo(type, object)],
    }),
    data: { spec: { template: patch } },
    revision,
  }
}

/** Returns the deletions of the oldest revisions beyond `limit`. Revisions in `inUse` are kept, and do not count against the limit. */
export function surplusRevisions(
  revisions: readonly ControllerRevision[],
  inUse: ReadonlySet<string>,
  limit: number,
): Action<'ControllerRevision'>[] {
  const idle = revisions.filter(({ metadata }) => !inUse.has(metadata.name))
  const surplus = idle.toSorted((a, b) => a.revision - b.revision).slice(0, Math.max(0, idle.length - limit))
  return surplus.map((object) => ({ kind: 'Delete', type: CONTROLLER_REVISIONS, object }))
}
