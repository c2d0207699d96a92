/**
 * Serves `/v1/doctor`, which checks the installation. The findings name every tenant's pools and clusters, so only
 * administrators get them.
 */

import type { FastifyInstance } from 'fastify'
import { choice, object, optional, text } from '../../api/field.ts'
import { isAdministrator } from '../../core/access/rule.ts'
import { CHECKS, RESULTS, verdictOf } from '../../core/doctor/finding.ts'
import { ApiError } from '../errors.ts'
import { AttentionView } from './attention.ts'
import { routeSchemas } from './openapi.ts'
import type { RouteDeps } from './route-deps.ts'
import { array } from './schema.ts'

const FindingView = object('The outcome of one check.', {
  check: choice(CHECKS, 'The area.'),
  subject: text('What was checked, such as `pool ci`.'),
  result: choice(RESULTS, '`note` needs no action. `unchecked`: the check could not be made.'),
  message: text('What was found, or why it could not be checked.'),
  fix: optional(text('What to do.')),
  attention: optional(AttentionView),
})

const SCHEMA = routeSchemas({ tags: ['status'], errors: ['doctor_forbidden', 'rate_limited'] })('getDoctor', {
  summary: 'Check the installation',
  description: 'Only an administrator may call this route. It changes nothing.',
  response: { 200: object('The report.', { findings: array('By area.', FindingView) }) },
})

export function doctorRoute(app: FastifyInstance, { sessions, deps }: RouteDeps): void {
  app.get('/v1/doctor', { onRequest: sessions.requireCounted, schema: SCHEMA }, async (request) => {
    const own = (deps.ownAttention?.() ?? []).map((one) => ({
      check: 'operator',
      subject: 'machine',
      ...verdictOf(one),
    }))
    if (isAdministrator(sessions.principalOf(request).rule)) return { findings: [...own, ...(await deps.examine())] }
    const detail = 'Your AccessPolicy rule does not grant `create` and `rollout` on all clusters (`*`)'
    throw new ApiError('doctor_forbidden', { detail, field: 'authorization' })
  })
}
