/** Reads the settings of the operator's server from environment variables. */
import { join, resolve } from 'node:path'
import { omitUndefined } from '../../base/omit-undefined.ts'
import { ConfigError, type Variables } from '../../config.ts'
import type { OperatorOptions } from '../operator.ts'

/**
 * Reads where diagnostics are stored, and the rate limits of the HTTP API.
 * - `KOBE_DIAGNOSTICS_DIR`: the folder for the diagnostics of leases. Default: `diagnostics` in the state directory.
 * - `KOBE_DIAGNOSTICS_S3_URL`, `KOBE_DIAGNOSTICS_S3_ENDPOINT`, `KOBE_DIAGNOSTICS_S3_REGION`: an S3 bucket to use
 *   instead.
 * - `KOBE_REQUESTS_PER_SECOND`, `KOBE_REQUEST_BURST`: the rate limit for each caller. Defaults: 100 and 1000.
 */
export function readServing(
  env: Variables,
  stateDir: string | undefined,
): Pick<OperatorOptions, 'diagnosticsDir' | 'diagnosticsS3' | 'limits'> {
  const requestsPerSecond = positive(env, 'KOBE_REQUESTS_PER_SECOND')
  const requestBurst = positive(env, 'KOBE_REQUEST_BURST')
  const dir = env['KOBE_DIAGNOSTICS_DIR'] || (stateDir && join(stateDir, 'diagnostics'))
  return omitUndefined({
    diagnosticsDir: dir && resolve(dir),
    diagnosticsS3: readS3(env),
    limits: omitUndefined({ requestsPerSecond, requestBurst }),
  })
}

/**
 * Returns `KOBE_SHUTDOWN_TIMEOUT_SECONDS` in milliseconds. The default is 0, because a stopping replica accepts no new
 * requests, and with a single replica the wait would be downtime.
 */
export function readShutdownTimeout(env: Variables): number {
  const text = env['KOBE_SHUTDOWN_TIMEOUT_SECONDS'] || '0'
  if (/^\d+$/.test(text)) return Number(text) * 1000
  throw new ConfigError(`KOBE_SHUTDOWN_TIMEOUT_SECONDS=${text} is not a whole number of seconds`)
}

function readS3(env: Variables): OperatorOptions['diagnosticsS3'] {
  const url = env['KOBE_DIAGNOSTICS_S3_URL']
  if (!url) return undefined
  const [, bucket, path] = /^s3:\/\/([a-z0-9.-]+)(?:\/+(.*?)\/*)?$/.exec(url) ?? []
  // The message does not quote the value, because it may contain an access key.
  if (bucket === undefined) throw new ConfigError('KOBE_DIAGNOSTICS_S3_URL must have the form s3://bucket/prefix')
  const endpoint = env['KOBE_DIAGNOSTICS_S3_ENDPOINT'] || undefined
  if (endpoint !== undefined && !/^https?:\/\/./.test(endpoint)) {
    throw new ConfigError('KOBE_DIAGNOSTICS_S3_ENDPOINT must be an http or https URL')
  }
  const region = env['KOBE_DIAGNOSTICS_S3_REGION'] || env['AWS_REGION'] || 'us-east-1'
  return omitUndefined({ bucket, prefix: path ? `${path}/` : '', region, endpoint })
}

function positive(env: Variables, name: string): number | undefined {
  const text = env[name] ?? ''
  if (text === '') return undefined
  const value = Number(text)
  if (Number.isFinite(value) && value > 0) return value
  throw new ConfigError(`${name}=${text} is not a number above zero`)
}
