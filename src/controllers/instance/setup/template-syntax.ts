/**
 * Checks the syntax of a pool template's manifests and chart values, to find what a member's setup would fail to parse.
 * It downloads and runs nothing.
 */
import type { BootstrapConfig } from '../../../api/v1alpha1/bootstrap-config.ts'
import type { PoolSpec } from '../../../api/v1alpha1/cluster-pool.ts'
import type { Addon } from '../../../api/v1alpha1/cluster-template.ts'
import { isRecord } from '../../../base/is-record.ts'
import { MANIFEST_FILE } from './bootstraps/bootstraps.ts'
import { substitute } from './bootstraps/substitute.ts'
import { readYaml } from './manifest/manifest-yaml.ts'
import { createManifestParser, type ManifestParser } from './manifest/parse-manifest.ts'

type Texts = Pick<PoolSpec, 'addons' | 'bootstraps'>

/**
 * Returns a function that lists the mistakes of a template, each with its addon or file and its line, and without any value. A file that
 * several pools share is parsed once. If two of `configs` have the same name, the first one counts.
 */
export function createSyntaxCheck(configs: readonly BootstrapConfig[]): (template: Texts) => Promise<string[]> {
  const parse = createManifestParser()
  return async ({ addons, bootstraps }) => {
    const mistakes: (string | undefined)[] = []
    for (const addon of addons) mistakes.push(await mistakeInAddon(parse, addon))
    for (const { owner, text } of bootstraps.flatMap((bootstrap) => appliedFiles(bootstrap, configs)))
      mistakes.push(await mistakeInManifest(parse, owner, text))
    return mistakes.filter((mistake) => mistake !== undefined)
  }
}

function appliedFiles(
  { name, params }: Texts['bootstraps'][number],
  configs: readonly BootstrapConfig[],
): { owner: string; text: string }[] {
  const files = configs.find(({ metadata }) => metadata.name === name)?.spec.files ?? {}
  return Object.entries(files)
    .filter(([file]) => MANIFEST_FILE.test(file))
    .map(([file, written]) => {
      const text = substitute(written, params)
      // The message says that parameters were filled in, because a parameter can cause the mistake, and a multi-line
      // one shifts the line numbers.
      const filled = text === written ? '' : ' with its parameters filled in'
      return { owner: `bootstrap ${name}, file ${file}${filled}`, text }
    })
}

function mistakeInAddon(parse: ManifestParser, { name, chart, manifest = '' }: Addon): Promise<string | undefined> {
  return chart
    ? mistakeInValues(`addon ${name}: chart.valuesYaml`, chart.valuesYaml ?? '')
    : mistakeInManifest(parse, `addon ${name}`, manifest)
}

async function mistakeInManifest(parse: ManifestParser, owner: string, text: string): Promise<string | undefined> {
  const manifest = await parse(text)
  return manifest.valid ? undefined : `${owner}: ${manifest.reason}`
}

/**
 * Returns the first mistake in a chart's `valuesYaml`, without running Helm. Helm parses YAML with the same library as
 * kubectl, and `readYaml` follows that library.
 */
async function mistakeInValues(owner: string, text: string): Promise<string | undefined> {
  for await (const document of readYaml(text)) {
    if (!document.valid) return `${owner} cannot be parsed: ${document.reason}`
    if (!isRecord(document.value ?? {})) return `${owner} is not a mapping of values at line ${document.line}`
  }
  return undefined
}
