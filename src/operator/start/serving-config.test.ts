import { describe, expect, it } from 'vitest'
import { ConfigError } from '../../config.ts'
import { readServing } from './serving-config.ts'

describe('readServing', () => {
  it.each([
    ['s3://logs', ''],
    ['s3://logs/', ''],
    ['s3://logs/team/kobe/', 'team/kobe/'],
  ])('reads the bucket and prefix of %s', (url, prefix) => {
    expect(readServing({ KOBE_DIAGNOSTICS_S3_URL: url, AWS_REGION: 'eu-west-1' }, undefined)).toEqual({
      diagnosticsS3: { bucket: 'logs', prefix, region: 'eu-west-1' },
      limits: {},
    })
  })

  it('refuses an S3 URL with a key in it, without repeating the key', () => {
    const env = { KOBE_DIAGNOSTICS_S3_URL: 's3://id:hunter2@logs' }
    expect(() => readServing(env, undefined)).toThrow(/^KOBE_DIAGNOSTICS_S3_URL must have the form s3:..bucket.prefix$/)
  })

  it('defaults to the state folder for diagnostics and overrides no limits', () => {
    expect(readServing({}, '/state')).toEqual({ diagnosticsDir: '/state/diagnostics', limits: {} })
  })

  it('reads the directory and the limits from the environment', () => {
    const env = { KOBE_DIAGNOSTICS_DIR: '/d', KOBE_REQUESTS_PER_SECOND: '2.5', KOBE_REQUEST_BURST: '7' }
    const limits = { requestsPerSecond: 2.5, requestBurst: 7 }
    expect(readServing(env, '/state')).toEqual({ diagnosticsDir: '/d', limits })
  })

  it.each(['0', '-1', 'many', 'Infinity'])('refuses a rate of %s and names the variable', (text) => {
    expect(() => readServing({ KOBE_REQUESTS_PER_SECOND: text }, '/state')).toThrow(ConfigError)
    expect(() => readServing({ KOBE_REQUESTS_PER_SECOND: text }, '/state')).toThrow('KOBE_REQUESTS_PER_SECOND')
  })
})
