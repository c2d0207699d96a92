/** Validates the parts of a rotate request that can be checked without a cluster. Triggers and the HTTP API share these checks. */
import { parseDuration } from '../../../api/duration.ts'
import { parseObject } from '../../../api/parse.ts'
import { API_VERSION, NODE_OPERATIONS } from '../../../api/v1alpha1/resources.ts'
import type { RotateRequest } from '../state/cluster-insight.ts'
import { optionsOf } from '../targets/rotate-request.ts'

export interface InvalidOption {
  readonly field: string
  readonly message: string
}

const HINTS: Readonly<Record<string, string>> = {
  image: 'must have 1 to 512 characters',
  maxUnavailable: 'must be a number of at least 1 or a percentage, such as 2 or 10%',
  maxSurge: 'must be a number or a percentage, such as 0, 2 or 10%',
  drainTimeout: 'must be a duration such as 90s, 5m or 1h30m',
  createdBefore: 'must be a time such as 2027-01-31T12:00:00Z',
}

const invalid = (field: string, otherwise?: string): InvalidOption => ({
  field,
  message: `${field} ${HINTS[field] ?? otherwise}`,
})

export function invalidOption(request: RotateRequest): InvalidOption | undefined {
  const { image, drainTimeout } = request
  if (image !== undefined && !/^.{1,512}$/.test(image)) return invalid('image')
  if (drainTimeout !== undefined && parseDuration(drainTimeout) === undefined) return invalid('drainTimeout')
  const parsed = parseObject('NodeOperation', {
    apiVersion: API_VERSION,
    kind: NODE_OPERATIONS.kind,
    metadata: { name: 'rotate' },
    spec: { ...optionsOf(request), clusterRef: { name: 'cluster' } },
  })
  const [error] = parsed.ok ? [] : parsed.errors
  return error && invalid(error.field.replace('spec.', ''), error.message)
}
