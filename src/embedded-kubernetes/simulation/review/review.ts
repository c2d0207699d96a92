/**
 * Produces the part of an embedded cluster's report that comes from its objects and API requests, such as broken
 * references and skipped webhooks. It works without a running simulation.
 */

import { type Finding, type Findings, MAX_FINDINGS } from '../../../api/simulation-report.ts'
import type { ObjectView } from '../../../base/object-view.ts'
import type { CheckOptions } from '../checks/obstacle.ts'
import { awaitedCustomObjects } from './custom-objects.ts'
import type { Objects } from './objects.ts'
import { ReferenceLog } from './reference-log.ts'

export class ClusterReview {
  readonly objects: Objects
  readonly #references: ReferenceLog | undefined
  readonly #skips = new Map<string, number>()
  readonly #assumed = new Map<string, Finding>()

  constructor(objects: ObjectView<object>, options: CheckOptions, signal: AbortSignal) {
    this.objects = objects as Objects
    this.#references = options.strict ? new ReferenceLog(this.objects, options, signal) : undefined
  }

  skipped(webhook: string): void {
    const calls = this.#skips.get(webhook) ?? 0
    if (calls > 0 || this.#skips.size < MAX_FINDINGS) this.#skips.set(webhook, calls + 1)
  }

  assumed(finding: Finding): void {
    if (this.#assumed.size < MAX_FINDINGS) this.#assumed.set(finding.subject, finding)
  }

  addTo(findings: Findings, isFinal: boolean, now: number): Findings {
    return {
      ...findings,
      waiting: [...findings.waiting, ...awaitedCustomObjects(this.objects, now)],
      passed: [...findings.passed, ...this.#assumed.values()],
      references: isFinal ? this.#references?.findings() : undefined,
      skippedWebhooks: this.#skips.size > 0 ? Object.fromEntries(this.#skips) : undefined,
    }
  }
}
