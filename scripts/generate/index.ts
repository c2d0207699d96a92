/**
 * `node scripts/generate/index.ts` writes every file that is derived from the schemas. With `--check` it writes nothing, and exits with 1
 * after listing any files that differ and any citations that are no longer valid.
 */

import { mkdir, readdir, readFile, rm, writeFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { openApiFile } from '../generate-openapi.ts'
import { actionBundle } from './action-bundle.ts'
import { apiReference } from './api-reference.ts'
import { argoCdHealth } from './argo-cd-health.ts'
import { builtinTypes } from './builtin-types.ts'
import { catalogFiles } from './catalog-files.ts'
import { changeFile } from './change-file-schema.ts'
import { chartTemplates } from './chart-templates.ts'
import { chartValuesSchema } from './chart-values-schema.ts'
import { cliOptionTypes } from './cli-option-types.ts'
import { cliReference } from './cli-reference.ts'
import { clientApi } from './client-api.ts'
import { crdFiles } from './crd-files.ts'
import { dashboards } from './dashboards.ts'
import { endingsReference } from './endings-reference.ts'
import { firstDifference } from './first-difference.ts'
import { type Generator, ROOT } from './generated-files.ts'
import { kindsReference } from './kinds-reference.ts'
import { lintSchemas } from './lint-schema.ts'
import { metricsReference } from './metrics-reference.ts'
import { operatorRights } from './operator-rights.ts'
import { reasonsReference } from './reasons-reference.ts'
import { timersReference } from './timers-reference.ts'
import { versionFiles } from './version-files.ts'

/** All generators, in order. Add new ones here. */
const GENERATORS: readonly Generator[] = [
  versionFiles,
  builtinTypes,
  crdFiles,
  chartTemplates,
  chartValuesSchema,
  operatorRights,
  dashboards,
  argoCdHealth,
  kindsReference,
  openApiFile,
  clientApi,
  apiReference,
  catalogFiles,
  cliOptionTypes,
  cliReference,
  changeFile,
  metricsReference,
  reasonsReference,
  timersReference,
  endingsReference,
  // The bundle contains generated files, so it comes last.
  actionBundle,
]

interface Change {
  readonly path: string
  /** The new content. If unset, the file must be deleted. */
  readonly content?: string
  /** A human-readable description of the difference. */
  readonly detail: string
}

const findings = lintSchemas()
if (findings.length > 0) {
  for (const finding of findings) console.error(`schema: ${finding}`)
  process.exitCode = 1
} else if (process.argv.includes('--check')) {
  await check((await Promise.all(GENERATORS.map(changesOf))).flat())
} else {
  // Several generators may write parts of one page, so each must read what the previous one wrote.
  for (const generator of GENERATORS) await apply(await changesOf(generator))
}

async function changesOf(generator: Generator): Promise<Change[]> {
  const files = await generator.run()
  const written = await Promise.all([...files].map(([path, content]) => compare(path, content)))
  const present = (await Promise.all((generator.owns ?? []).map(filesIn))).flat()
  const stale = present
    .filter((path) => !files.has(path))
    .map((path) => ({ path, detail: `no longer made by ${generator.name}` }))
  return [...written.filter((change) => change !== undefined), ...stale]
}

async function compare(path: string, content: string): Promise<Change | undefined> {
  const before = await readOrNothing(path)
  if (before === content) return undefined
  return { path, content, detail: before === undefined ? 'missing' : firstDifference(before, content) }
}

async function readOrNothing(path: string): Promise<string | undefined> {
  try {
    return await readFile(join(ROOT, path), 'utf8')
  } catch (error) {
    if (isMissing(error)) return undefined
    throw error
  }
}

async function filesIn(folder: string): Promise<string[]> {
  try {
    return (await readdir(join(ROOT, folder))).map((file) => `${folder}/${file}`)
  } catch (error) {
    if (isMissing(error)) return []
    throw error
  }
}

function isMissing(error: unknown): boolean {
  return error instanceof Error && 'code' in error && error.code === 'ENOENT'
}

async function check(changes: readonly Change[]): Promise<void> {
  const { brokenCitations } = await import('./citations.ts')
  for (const finding of brokenCitations()) {
    console.error(finding)
    process.exitCode = 1
  }
  for (const { path, detail } of changes) console.error(`${path}: ${detail}`)
  if (changes.length === 0) return
  console.error('generated files are out of date; run: node scripts/generate/index.ts')
  process.exitCode = 1
}

async function apply(changes: readonly Change[]): Promise<void> {
  for (const { path, content } of changes) {
    const target = join(ROOT, path)
    if (content === undefined) {
      await rm(target)
      console.log(`removed ${path}`)
      continue
    }
    await mkdir(dirname(target), { recursive: true })
    await writeFile(target, content)
    console.log(`wrote ${path}`)
  }
}
