/** Defaults and validates mutating and validating webhook configurations [k8s admissionregistration/v1]. */

import { policyValidation } from '../../admission/policy/load.ts'
import { checkClient, checkReviews } from '../../crd/validate-conversion.ts'
import type { Strategy } from '../../registry/resource-definition.ts'
import type { JsonObject } from '../../schema/json.ts'
import { at, type Fields, isFields, listAt, setDefault } from '../fields.ts'
import { defaultRules, validateRule } from '../validation/admission-rule.ts'
import { type Field, type Syntax, uniqueBy } from '../validation/field.ts'
import { validateSelector } from '../validation/labels.ts'
import { subdomain } from '../validation/syntax.ts'

export const mutatingWebhookStrategy = webhookStrategy((webhook) => setDefault(webhook, 'reinvocationPolicy', 'Never'))
export const validatingWebhookStrategy = webhookStrategy(() => undefined)

function webhookStrategy(more: (webhook: Fields) => void): Strategy {
  return {
    defaults(configuration) {
      for (const webhook of listAt(configuration, 'webhooks').filter(isFields)) {
        defaultWebhook(webhook)
        more(webhook)
      }
    },
    validate: validateWebhooks,
  }
}

function defaultWebhook(webhook: Fields): void {
  setDefault(webhook, 'failurePolicy', 'Fail')
  setDefault(webhook, 'matchPolicy', 'Equivalent')
  setDefault(webhook, 'namespaceSelector', {})
  setDefault(webhook, 'objectSelector', {})
  setDefault(webhook, 'timeoutSeconds', 10)
  defaultRules(listAt(webhook, 'rules'))
  const service = at(webhook, 'clientConfig.service')
  if (isFields(service)) setDefault(service, 'port', 443)
}

const webhookName: Syntax = (text) =>
  text.split('.').length < 3 ? ['should be a domain with at least three segments separated by dots'] : subdomain(text)

function validateWebhooks(configuration: Field): void {
  const webhooks = configuration.items('webhooks')
  for (const webhook of webhooks) {
    webhook.get('name').required()?.is(webhookName)
    webhook.items('rules').forEach(validateRule)
    webhook.get('failurePolicy').oneOf('Fail', 'Ignore')
    webhook.get('matchPolicy').oneOf('Equivalent', 'Exact')
    webhook.get('sideEffects').oneOf('None', 'NoneOnDryRun')
    webhook.get('timeoutSeconds').between(1, 30, 'the timeout value must be between 1 and 30 seconds')
    webhook.present('namespaceSelector', 'objectSelector').forEach(validateSelector)
    webhook.get('reinvocationPolicy').oneOf('IfNeeded', 'Never')
    webhook.get('clientConfig').check((client, path) => checkClient(client as JsonObject, path))
    webhook.get('admissionReviewVersions').check((versions, path) => checkReviews(versions as string[], path))
    if (webhook.get('matchConditions').isSet) policyValidation().validateMatchConditions(webhook)
  }
  uniqueBy(webhooks, 'name')
}
