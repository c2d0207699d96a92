/** Defaults and validates Secrets, and merges `stringData` into `data` [k8s core/v1]. */

import { parseJson } from '../../../../base/parse-json.ts'
import type { Strategy } from '../../registry/resource-definition.ts'
import { own } from '../../schema/json.ts'
import { ensureFields, isFields, setDefault } from '../fields.ts'
import type { Field } from '../validation/field.ts'
import { dataKey } from '../validation/syntax.ts'
import { bytesOf, validateDataSize, validateImmutableData } from './config-map.ts'

export const secretStrategy: Strategy = {
  defaults(secret) {
    setDefault(secret, 'type', 'Opaque')
    const texts = secret['stringData']
    if (!isFields(texts)) return
    const data = ensureFields(secret, 'data')
    for (const [key, text] of Object.entries(texts)) data[key] = Buffer.from(String(text)).toString('base64')
    delete secret['stringData']
  },
  validate(secret) {
    const data = secret.get('data')
    for (const key of data.keys()) data.entry(key).with(key).is(dataKey)
    validateDataSize(data, bytesOf(data, 'base64'))
    validateType(secret, data)
  },
  validateUpdate(secret, old) {
    secret.keeps(old, 'type')
    validateImmutableData(secret, old)
  },
}

/** The keys that each Secret type requires. */
const REQUIRED_KEYS: Readonly<Record<string, readonly string[]>> = {
  'kubernetes.io/dockercfg': ['.dockercfg'],
  'kubernetes.io/dockerconfigjson': ['.dockerconfigjson'],
  'kubernetes.io/ssh-auth': ['ssh-privatekey'],
  'kubernetes.io/tls': ['tls.crt', 'tls.key'],
}

function validateType(secret: Field, data: Field): void {
  const type = secret.get('type').text
  for (const key of own(REQUIRED_KEYS, type) ?? []) validateRequiredKey(data.entry(key), key)
  if (type === 'kubernetes.io/basic-auth' && data.present('username', 'password').length === 0)
    for (const key of ['username', 'password']) data.entry(key).missing()
  if (type === 'kubernetes.io/service-account-token')
    secret.get('metadata.annotations').entry('kubernetes.io/service-account.name').required()
}

function validateRequiredKey(entry: Field, key: string): void {
  if (!entry.isSet) entry.missing()
  else if (key === 'ssh-privatekey') entry.onWrite.required()
  else if (key.startsWith('.docker') && !isFields(parseJson(Buffer.from(entry.text, 'base64').toString())))
    entry.with('<secret contents redacted>').invalid('must be a JSON object')
}
