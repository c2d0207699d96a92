import { omitUndefined } from '../../../base/omit-undefined.ts'
import { describeUser } from '../auth/user.ts'
import type { ResourceDefinition } from '../registry/resource-definition.ts'
import type { JsonObject } from '../schema/json.ts'
import type { Match } from './match.ts'
import type { AdmissionRequest } from './plugin.ts'

/** Returns the `request` of an AdmissionReview, without its UID and its objects. */
export function describeRequest(request: AdmissionRequest, match: Match): JsonObject {
  const { subresource, name, namespace, operation, dryRun, options } = request
  return omitUndefined({
    kind: match.kind,
    resource: resourceOf(match.definition),
    subResource: subresource || undefined,
    requestKind: request.kind,
    requestResource: resourceOf(request.definition),
    requestSubResource: subresource || undefined,
    name: name || undefined,
    namespace: namespace || undefined,
    operation,
    userInfo: describeUser(request.user),
    dryRun,
    options: options ?? null,
  })
}

function resourceOf({ group, version, plural }: ResourceDefinition): JsonObject {
  return { group, version, resource: plural }
}
