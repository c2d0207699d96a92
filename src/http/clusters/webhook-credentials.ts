/**
 * Handles the signing secret and CA of a webhook provider when a registration contains them as text. They are stored in
 * the same Secret as the cluster's kubeconfig.
 */
import { X509Certificate } from 'node:crypto'
import { parseWebhookSecret, WEBHOOK_SECRET_FORMAT } from '../../api/v1alpha1/provider-settings.ts'
import { isRecord } from '../../base/is-record.ts'
import { invalidRequest } from '../errors.ts'
import type { CreateClusterBody } from './cluster-schema.ts'

const CREDENTIALS = [
  {
    field: 'webhookSecret',
    ref: 'secretRef',
    key: 'webhook-secret',
    isValid: parseWebhookSecret,
    format: WEBHOOK_SECRET_FORMAT,
  },
  {
    field: 'webhookCa',
    ref: 'caSecretRef',
    key: 'webhook-ca.crt',
    isValid: isCertificate,
    format: 'certificates in PEM',
  },
] as const

/**
 * Returns the webhook credentials to store in the Secret `secretName`, and provider settings that refer to them.
 * @throws ApiError if a credential is malformed or does not fit the provider, or if a webhook has no signing secret.
 */
export function webhookCredentials(body: CreateClusterBody, secretName: string) {
  const entries: Record<string, string> = {}
  const { provider } = body
  const webhook = isRecord(provider['webhook']) ? { ...provider['webhook'] } : {}
  for (const { field, ref, key, isValid, format } of CREDENTIALS) {
    const text = body[field]
    if (text === undefined) continue
    if (provider.type !== 'webhook') throw invalidRequest(field, `${field} is only for provider webhook`)
    if (!isValid(text)) throw invalidRequest(field, `${field} must be ${format}`)
    entries[key] = text
    webhook[ref] = { name: secretName, key }
  }
  return {
    entries,
    provider: provider.type === 'webhook' ? { ...provider, webhook: requireSecret(webhook) } : provider,
  }
}

function requireSecret(webhook: Record<string, unknown>): Record<string, unknown> {
  if (webhook['secretRef'] !== undefined) return webhook
  throw invalidRequest(
    'webhookSecret',
    'provider webhook needs a signing secret: webhookSecret (--webhook-secret-file) or provider.webhook.secretRef',
  )
}

function isCertificate(pem: string): boolean {
  try {
    return new X509Certificate(pem).raw.length > 0
  } catch {
    return false
  }
}
