/** Defines and validates `spec.provider.awsAutoScaling` of a ManagedCluster. */
import type { Static } from '@sinclair/typebox'
import { isRecord } from '../../base/is-record.ts'
import { count, object, optional, stringMap, text } from '../field.ts'

/** Keys of the credentials Secret. */
export const AWS_SECRET_KEYS = {
  accessKeyId: 'AWS_ACCESS_KEY_ID',
  secretAccessKey: 'AWS_SECRET_ACCESS_KEY',
  sessionToken: 'AWS_SESSION_TOKEN',
} as const

/**
 * Tells the API server not to prune unknown fields. Objects that are already stored may have a block of any shape, so
 * the schema also requires no field, and `awsSettingsProblem` validates the block instead.
 */
const KEEP_UNKNOWN = { 'x-kubernetes-preserve-unknown-fields': true }

export const AwsSettingsSchema = object(
  'Instances of EC2 Auto Scaling groups: docs/guides/aws.md.',
  {
    region: optional(text('Required. The AWS region, such as `eu-west-1`.')),
    groupNames: optional(
      stringMap('Required. Maps the name of each node group to the name of its Auto Scaling group.'),
    ),
    credentialsSecretRef: optional(
      object(
        "Secret with `AWS_ACCESS_KEY_ID`, `AWS_SECRET_ACCESS_KEY` and optionally `AWS_SESSION_TOKEN`. Default: the operator's own credentials.",
        { name: optional(text('Required. Name of the Secret.')) },
        KEEP_UNKNOWN,
      ),
    ),
    etcdSecretRef: optional(
      object(
        'Secret with a client certificate for etcd: `ca.crt`, `tls.crt` and `tls.key`. Without it, Kobe cannot check etcd, so it skips control and etcd groups.',
        { name: optional(text('Required. Name of the Secret.')) },
        KEEP_UNKNOWN,
      ),
    ),
    etcdPort: optional(count('Client port of etcd on the instances. Default: 2379.')),
    apiServerPort: optional(count('Port of the API server on the control instances. Default: 6443.')),
    endpoint: optional(text('One URL for both the Auto Scaling and the EC2 API, such as that of an emulator.')),
  },
  KEEP_UNKNOWN,
)

export type AwsSettings = Static<typeof AwsSettingsSchema> & {
  region: string
  groupNames: Record<string, string>
  credentialsSecretRef?: { name: string }
  etcdSecretRef?: { name: string }
}

/** The maximum number of Auto Scaling groups. By default, one DescribeAutoScalingGroups request accepts no more names than this. */
const MAX_GROUPS = 50

const matches = (value: unknown, pattern: RegExp): boolean => typeof value === 'string' && pattern.test(value)
const isSecretRef = (ref: unknown): boolean =>
  ref === undefined || (isRecord(ref) && matches(ref['name'], /^[a-z0-9][-.a-z0-9]*$/))
const isPort = (port: unknown): boolean =>
  port === undefined || (Number.isInteger(port) && Number(port) >= 1 && Number(port) <= 65_535)

/** Returns the first problem in a `spec.provider.awsAutoScaling` block, or undefined if the block is valid. */
export function awsSettingsProblem(block: unknown): { readonly field: string; readonly message: string } | undefined {
  const { region, groupNames, credentialsSecretRef, etcdSecretRef, etcdPort, apiServerPort, endpoint, ...rest } =
    isRecord(block) ? block : {}
  const names = isRecord(groupNames) ? Object.values(groupNames) : []
  const checks = [
    // Unknown fields are rejected. If a misspelt `credentialsSecretRef` were ignored, Kobe would use the operator's own AWS credentials.
    ...Object.keys(rest).map((key) => [key, false, 'is not a known field'] as const),
    ['region', matches(region, /^[a-z]+(-[a-z]+)+-\d+$/), 'must be a region such as eu-west-1 (--aws-region)'],
    [
      'groupNames',
      names.length > 0 && names.length <= MAX_GROUPS && names.every((one) => matches(one, /^.{1,255}$/)),
      `must name the Auto Scaling groups of 1 to ${MAX_GROUPS} node groups (--aws-group workers=NAME)`,
    ],
    ['groupNames', new Set(names).size === names.length, 'names an Auto Scaling group twice'],
    ['credentialsSecretRef.name', isSecretRef(credentialsSecretRef), 'must name a Secret'],
    ['etcdSecretRef.name', isSecretRef(etcdSecretRef), 'must name a Secret'],
    ['etcdPort', isPort(etcdPort), 'must be a port from 1 to 65535'],
    ['apiServerPort', isPort(apiServerPort), 'must be a port from 1 to 65535'],
    [
      'endpoint',
      endpoint === undefined || (matches(endpoint, /^https?:\/\/[^@]+$/) && URL.canParse(String(endpoint))),
      'must be an http or https URL without a password',
    ],
  ] as const
  const failed = checks.find(([, isValid]) => !isValid)
  if (failed === undefined) return undefined
  const field = `provider.awsAutoScaling.${failed[0]}`
  return { field, message: `${field} ${failed[2]}` }
}
