/**
 * Reports the broken references in the objects that a test job creates in the cluster. Test tools uninstall a Helm
 * release before the job ends, so objects are also checked as they were just before a deletion. A deleted object is
 * reported only for a reference that was broken at every check since the object last changed.
 */
import { isDeepStrictEqual } from 'node:util'
import { NAMESPACES } from '../../../api/builtin/core.ts'
import { isDeleting, type KubeObject } from '../../../api/resource.ts'
import { type Finding, MAX_FINDINGS } from '../../../api/simulation-report.ts'
import { annotationOf, HELM_HOOK } from '../annotations.ts'
import { type CheckOptions, describeObject } from '../checks/obstacle.ts'
import { getStored, type Objects, type Reader } from './objects.ts'
import { brokenReferences, isUsersOwn, REFERRED_RESOURCES, REFERRING_RESOURCES } from './references.ts'

interface Suspect {
  readonly resource: string
  readonly object: KubeObject
  findings?: readonly Finding[]
}

export class ReferenceLog {
  readonly #objects: Objects
  readonly #options: CheckOptions
  /**
   * The objects that may have a broken reference. This map and `#deleted` are keyed by kind, namespace and name, so an
   * object that is created again loses its earlier findings.
   */
  readonly #suspects = new Map<string, Suspect>()
  readonly #deleted = new Map<string, readonly Finding[]>()
  #hasChanged = false

  constructor(objects: Objects, options: CheckOptions, signal: AbortSignal) {
    this.#objects = objects
    this.#options = options
    const stops = [...REFERRING_RESOURCES, ...REFERRED_RESOURCES].map((resource) =>
      objects.follow(resource, (now, before) => {
        if (now !== undefined && !isDeleting(now)) this.#written(resource, now, before)
        else if (before !== undefined) this.#removed(resource, before)
      }),
    )
    signal.addEventListener('abort', () => {
      for (const stop of stops) stop()
    })
  }

  findings(): Finding[] {
    const present = REFERRING_RESOURCES.flatMap((resource) =>
      this.#objects
        .list(resource)
        .filter((object) => isUsersOwn(object) && !isDeleting(object))
        .flatMap((object) => {
          if (!this.#isLeftOver(object)) return brokenReferences(resource, object, this.#objects, this.#options)
          const suspect = this.#suspects.get(describeObject(object))
          return suspect === undefined ? [] : this.#stillBroken(suspect, this.#objects)
        }),
    )
    return [...present, ...[...this.#deleted.values()].flat()].slice(0, MAX_FINDINGS)
  }

  /**
   * Reports whether the object may outlive what it refers to when a Helm release is uninstalled: it is a Helm hook, has
   * a Helm resource policy, or is in a namespace that is being deleted.
   */
  #isLeftOver(object: KubeObject): boolean {
    const home = getStored(this.#objects, NAMESPACES, undefined, object.metadata.namespace ?? '')
    return (
      (home !== undefined && isDeleting(home)) ||
      [HELM_HOOK, 'helm.sh/resource-policy'].some((name) => annotationOf(object, name))
    )
  }

  #written(resource: string, object: KubeObject, before: KubeObject | undefined): void {
    if (!isUsersOwn(object) || (before !== undefined && isDeepStrictEqual(intentOf(object), intentOf(before)))) return
    this.#hasChanged = true
    this.#deleted.delete(describeObject(object))
    if (REFERRING_RESOURCES.includes(resource)) this.#suspects.set(describeObject(object), { resource, object })
  }

  #removed(resource: string, object: KubeObject): void {
    if (!isUsersOwn(object)) return
    if (this.#hasChanged) this.#checkSuspects(withRestored(this.#objects, resource, object))
    const key = describeObject(object)
    const findings = this.#suspects.get(key)?.findings
    this.#suspects.delete(key)
    if (findings !== undefined && this.#deleted.size < MAX_FINDINGS) this.#deleted.set(key, findings)
  }

  #checkSuspects(objects: Reader): void {
    this.#hasChanged = false
    for (const [key, suspect] of this.#suspects) {
      suspect.findings = this.#stillBroken(suspect, objects)
      if (suspect.findings.length === 0) this.#suspects.delete(key)
    }
  }

  #stillBroken({ resource, object, findings }: Suspect, objects: Reader): Finding[] {
    return brokenReferences(resource, object, objects, this.#options).filter(
      (one) => findings?.some(({ message }) => message === one.message) ?? true,
    )
  }
}

const intentOf = (object: KubeObject): object => ({ ...object, metadata: object.metadata.labels, status: undefined })

/** Returns a view of the cluster as it was just before `deleted` was removed. */
function withRestored(objects: Reader, from: string, deleted: KubeObject): Reader {
  const isHome = (resource: string, namespace: string | undefined) =>
    resource === from && (namespace === undefined || namespace === deleted.metadata.namespace)
  return {
    get: (resource, namespace, name) =>
      isHome(resource, namespace) && name === deleted.metadata.name ? deleted : objects.get(resource, namespace, name),
    list: (resource, namespace) => [
      ...objects.list(resource, namespace),
      ...(isHome(resource, namespace) ? [deleted] : []),
    ],
  }
}
