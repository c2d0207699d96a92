export interface ErrorDefinition {
  readonly status: number
  /** The default text of the response's `error` field. */
  readonly error: string
  /** When the error occurs and what to do about it. This text is printed in the reference. */
  readonly meaning: string
}

export const define = (status: number, error: string, meaning: string): ErrorDefinition => ({ status, error, meaning })

export const SERVER_ERRORS = {
  invalid_json: define(
    400,
    'The body is not valid JSON',
    'The body is not valid JSON, has a duplicate key or a number that would lose precision, or is nested deeper than 64 levels.',
  ),
  bad_request: define(
    400,
    'The request cannot be read',
    'The URL, a header or the framing of the request is malformed.',
  ),
  invalid_idempotency_key: define(
    400,
    'Invalid idempotency key',
    'The key is empty, longer than 255 characters, or header and body carry different keys.',
  ),
  invalid_period: define(
    400,
    'Invalid period',
    'A day is not a date such as `2027-01-31`, or is older than the days that Kobe keeps.',
  ),
  invalid_wait: define(400, 'Invalid wait', 'The `wait` parameter is not a duration such as `60s`.'),
  login_refused: define(
    400,
    'The issuer refused the login',
    'The issuer did not accept the code or refresh token. Log in again.',
  ),
  unauthorized: define(
    401,
    'Unauthorized',
    'The request has no credential, or no AccessPolicy accepts its credential. Send `Authorization: Bearer <token>`.',
  ),
  doctor_forbidden: define(
    403,
    'Only administrators may check the installation',
    'Only an administrator may check the installation. An administrator is a caller whose AccessPolicy rule grants `create` and `rollout` on all clusters.',
  ),
  route_not_found: define(404, 'No such path', 'No route has this method and path.'),
  auth_discovery_not_found: define(
    404,
    'No OIDC login is configured',
    'No AccessPolicy offers an OIDC login, so there is nothing to discover.',
  ),
  request_timeout: define(408, 'The request took too long to arrive', 'The body was not received within 10 s.'),
  body_too_large: define(413, 'The body is too large', 'Bodies under /v1 are limited to 1 MiB.'),
  unsupported_media_type: define(
    415,
    'Unsupported content type',
    'Send the body with `Content-Type: application/json`.',
  ),
  invalid_request: define(
    422,
    'The request does not have the expected shape',
    'A field is missing, has the wrong type or is too large; `field` names it. With `fieldValidation=Strict`, an unknown field causes this error too.',
  ),
  idempotency_mismatch: define(
    422,
    'The idempotency key was used with another body',
    'The idempotency key was already used with another body. Use a new key for a new request, or send the same body to repeat a request.',
  ),
  server_busy: define(
    429,
    'Server is under heavy load',
    'The caller has used up its share of concurrent lease requests, uploads, or long polls and event streams. Carries `Retry-After`.',
  ),
  rate_limited: define(
    429,
    'Too many requests',
    'The caller exceeded its rate limit. Sets `Retry-After`. Reading leases and pools, waiting, extending, heartbeats and releases are exempt.',
  ),
  headers_too_large: define(
    431,
    'The headers are too large',
    'The request line and the headers together are limited to 16 KiB over HTTP, to 2 MiB over HTTPS. Except under /connect, the URL is limited to 64 KiB.',
  ),
  internal: define(
    500,
    'Internal error',
    "The request hit a bug in Kobe. The operator's log has the cause under the same request ID.",
  ),
  starting: define(503, 'The server is starting', "The server's caches have not synced yet. Sets `Retry-After`."),
  issuer_unavailable: define(
    503,
    'The issuer of the token cannot be reached',
    'The OIDC issuer does not answer, so the credential cannot be checked. Sets `Retry-After`.',
  ),
  kubernetes_unavailable: define(
    503,
    'The Kubernetes API cannot be reached',
    'The host API server is unreachable. Sets `Retry-After`.',
  ),
}
