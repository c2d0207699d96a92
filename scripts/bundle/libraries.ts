/** The libraries inside a bundle. No package manager knows of them, so each package lists them, with their licenses. */
import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'

export const BOM_FILE = 'bom.cdx.json'

/** A component of a CycloneDX bill of materials. */
export interface Component {
  readonly type: 'application' | 'container' | 'file' | 'library'
  readonly name: string
  readonly version?: string
  readonly purl?: string
  readonly licenses?: readonly object[]
  readonly hashes?: readonly { readonly alg: 'SHA-256'; readonly content: string }[]
  readonly components?: readonly Component[]
}

interface Manifest {
  readonly name: string
  readonly version: string
  readonly license?: string
  /** An older form of `license`. */
  readonly licenses?: readonly { readonly type: string }[]
}

const readManifest = (folder: string): Manifest => JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8'))

/** It has no time and no serial number, so the same sources give the same text. */
export function renderBom(component: Component, components: readonly Component[]): string {
  const bom = { bomFormat: 'CycloneDX', specVersion: '1.6', version: 1, metadata: { component }, components }
  return `${JSON.stringify(bom, null, 2)}\n`
}

/** Writes `LICENSES.txt` and the bill of materials into `dist`, for the libraries that `modules` belong to. */
export function listLibraries(dist: string, { name, version }: Manifest, modules: readonly string[]): void {
  const folders = modules.flatMap((id) => /^.*node_modules[\\/](@[^\\/]+[\\/])?[^\\/]+/.exec(id)?.[0] ?? [])
  const byRelease = new Map([...new Set(folders)].map(readLibrary).map((library) => [library.release, library]))
  const libraries = [...byRelease.values()].sort((left, right) => (left.release < right.release ? -1 : 1))
  writeFileSync(join(dist, 'LICENSES.txt'), libraries.map(({ text }) => text).join(`\n${'='.repeat(80)}\n\n`))
  const components = libraries.map(({ component }) => component)
  writeFileSync(join(dist, BOM_FILE), renderBom({ type: 'application', name, version }, components))
}

function readLibrary(folder: string): { release: string; text: string; component: Component } {
  const { name, version, licenses, license = licenses?.map(({ type }) => type).join(' OR ') } = readManifest(folder)
  if (license === undefined) throw new Error(`${name} cannot be bundled: it states no license`)
  const files = readdirSync(folder).filter((file) => /^(licen[cs]e|notice|copying|copyright)/i.test(file))
  const texts = files.map((file) => readFileSync(join(folder, file), 'utf8'))
  const release = `${name} ${version}`
  const purl = `pkg:npm/${name.replace('@', '%40')}@${version}`
  return {
    release,
    text: [`${release} (${license})\n`, ...texts].join('\n'),
    component: { type: 'library', name, version, purl, licenses: [{ expression: license }] },
  }
}
