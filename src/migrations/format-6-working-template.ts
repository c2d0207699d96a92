/** Reads a pool from before revisions existed, which stored only its last working template, in a Secret of a fixed name. */
import { formatTimestamp } from '../api/timestamp.ts'
import type { Revision } from '../api/v1alpha1/pool-revisions.ts'
import type { StoredTemplate, StoredTemplates } from '../core/pool/observed.ts'

export const workingTemplateSecretName = (pool: string): string => `pool-${pool}-working-template`

/** Returns the digest that the Secret's name lacks, or a placeholder if members cannot be built from its template. */
export const digestOfWorkingTemplate = (template: StoredTemplate): string =>
  (template.state === 'usable' && template.digest) || 'unknown'

/** Returns the pool's first history, in which the working template is revision 1. */
export function firstRevisions(templates: StoredTemplates, now: number): Revision[] {
  const template = templates.inherited
  const stored = template === undefined ? undefined : templates.read({ template })
  if (template === undefined || stored?.state !== 'usable') return []
  const createdAt = formatTimestamp(now)
  return [
    { number: 1, createdAt, source: 'Initial', specHash: stored.hash, template, outcome: 'Complete', worked: true },
  ]
}
