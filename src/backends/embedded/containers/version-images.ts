/**
 * Builds the node image for each Kubernetes version once, however many members wait for it. After a failed build, the
 * next new member starts another attempt.
 */

import { DEFAULT_KUBERNETES } from '../../../api/kubernetes-versions.ts'
import { versionUnavailableMessage } from '../../../api/member-messages.ts'
import { errorMessage } from '../../../base/error-message.ts'
import type { MemberState, MemberTarget } from '../../backend.ts'
import { EngineError } from '../container-engine/engine.ts'
import { provideVersion } from '../container-engine/node-image.ts'
import type { NodeRuntime } from '../records/member-record.ts'

type Member = Pick<MemberTarget, 'name' | 'uid'>

interface Attempt {
  /** The state to report for the waiting members, or undefined once the image exists. */
  state: MemberState | undefined
  /** The names of the members that wait for this image. */
  readonly members: Set<string>
}

export class VersionImages {
  readonly #running = new Map<string, Attempt>()
  readonly #byMember = new Map<string, Attempt>()
  readonly #closing = new AbortController()
  readonly #onChange: (member: string) => void

  constructor(onChange: (member: string) => void) {
    this.#onChange = onChange
  }

  /**
   * Starts providing the node image for `version` if necessary. Returns the state to report for the member while the
   * image is missing, and undefined once it exists.
   */
  obstacle({ name, uid }: Member, runtime: NodeRuntime, version: string): MemberState | undefined {
    if (version === DEFAULT_KUBERNETES) return undefined
    const attempt = this.#byMember.get(uid) ?? this.#running.get(version) ?? this.#start(runtime, version)
    this.#byMember.set(uid, attempt)
    attempt.members.add(name)
    return attempt.state
  }

  forget({ uid }: Member): void {
    this.#byMember.delete(uid)
  }

  close(): void {
    this.#closing.abort()
  }

  #start(runtime: NodeRuntime, version: string): Attempt {
    const attempt: Attempt = {
      state: { state: 'Provisioning', message: `looking for the image of Kubernetes ${version}` },
      members: new Set(),
    }
    const report = (state: MemberState | undefined): void => {
      attempt.state = state
      if (state?.state !== 'Provisioning') this.#running.delete(version)
      for (const name of attempt.members) this.#onChange(name)
    }
    const progress = (message: string): void => report({ state: 'Provisioning', message })
    this.#running.set(version, attempt)
    provideVersion(runtime, version, { signal: this.#closing.signal, progress }).then(
      () => report(undefined),
      (error: unknown) => {
        const fix = error instanceof EngineError ? `; ${error.fix}` : ''
        report({ state: 'Failed', message: versionUnavailableMessage(version, errorMessage(error) + fix) })
      },
    )
    return attempt
  }
}
