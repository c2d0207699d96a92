import { strictParser } from '../parse.ts'
import { toStructural } from '../structural.ts'
import { type CloudStackSettings, CloudStackSettingsSchema } from './cloudstack-settings.ts'

const parse = strictParser<CloudStackSettings>(toStructural(CloudStackSettingsSchema))

/**
 * Validates a `spec.provider.cloudstack` block, and fills in its defaults. This includes the checks for required and
 * unknown fields, which the API server does not make for this block.
 * @throws the error that `refuse` creates, if the block is invalid.
 */
export function parseCloudStackSettings(block: unknown, refuse: (message: string) => Error): CloudStackSettings {
  const parsed = parse(block ?? {})
  if (parsed.ok && URL.canParse(parsed.value.url)) return parsed.value
  const problems = parsed.ok ? ['url is not a URL'] : parsed.errors.map(({ field, message }) => `${field} ${message}`)
  throw refuse(`provider.cloudstack: ${problems.join('; ')}`)
}
