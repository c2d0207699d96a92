/** Replaces the `{{name}}` placeholders of a BootstrapConfig with the pool's parameters. */
import type { BootstrapJob } from '../../../../api/v1alpha1/bootstrap-config.ts'

export type Params = Readonly<Record<string, string>>

const PLACEHOLDER = /\{\{\s*([A-Za-z0-9_.-]+)\s*\}\}/g
/**
 * Matches Go template expressions such as `{{ .Values.name }}` and `{{ end }}`. They are common in ConfigMaps and are
 * not reported as unknown parameters.
 */
const GO_TEMPLATE = /^-?(\.|(end|else)-?$)/

/**
 * Substitutes the parameters in one pass, so a value that looks like a placeholder is not expanded. Unknown placeholders are kept too,
 * because they may belong to another template language.
 */
export function substitute(text: string, params: Params): string {
  return text.replaceAll(PLACEHOLDER, (placeholder: string, name: string) =>
    Object.hasOwn(params, name) ? (params[name] ?? placeholder) : placeholder,
  )
}

/** Returns the names of the placeholders that `substitute` leaves in the text, and that may be misspelt parameters. */
export function unknownPlaceholders(text: string, params: Params): string[] {
  const names = new Set([...text.matchAll(PLACEHOLDER)].map(([, name = '']) => name))
  return [...names].filter((name) => !Object.hasOwn(params, name) && !GO_TEMPLATE.test(name))
}

export function substituteJob(job: BootstrapJob, params: Params): BootstrapJob {
  const put = (text: string): string => substitute(text, params)
  return {
    ...job,
    image: put(job.image),
    command: job.command.map(put),
    args: job.args.map(put),
    env: Object.fromEntries(Object.entries(job.env).map(([name, value]) => [name, put(value)])),
  }
}
