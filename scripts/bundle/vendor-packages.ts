/**
 * Bundles the largest dependencies into `dist/vendor/`. Installed as packages they take 130 MB, most of it types, source maps
 * and builds that Node.js never loads. They are therefore devDependencies.
 */
import { globSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join, relative } from 'node:path'
import { type RolldownOutput, rolldown } from 'rolldown'

/** Package names by the name of their file in `dist/vendor/`. The sources import them dynamically. */
const VENDORED: Readonly<Record<string, string>> = {
  'aws-auto-scaling': '@aws-sdk/client-auto-scaling',
  'aws-ec2': '@aws-sdk/client-ec2',
  'aws-s3': '@aws-sdk/client-s3',
  'kubernetes-client': '@kubernetes/client-node',
}

export async function vendorPackages(root: string, dist: string): Promise<void> {
  const folder = join(dist, 'vendor')
  for (const file of globSync('**/*.js', { cwd: dist })) redirectImports(join(dist, file), folder)
  await using build = await rolldown({
    input: VENDORED,
    cwd: root,
    platform: 'node',
    // The ES modules of the AWS SDK have named exports; its CommonJS build would be bundled as one default export.
    resolve: { mainFields: ['module', 'main'] },
    // Optional native addons of ws, which works without them.
    external: ['bufferutil', 'utf-8-validate'],
  })
  const { output } = await build.write({ dir: folder, format: 'esm', comments: { legal: true, jsdoc: false } })
  writeLicenses(join(folder, 'LICENSES.txt'), output)
}

/** Lists the packages inside a bundle. */
export function writeLicenses(file: string, output: RolldownOutput['output']): void {
  const modules = output.flatMap((part) => (part.type === 'chunk' ? part.moduleIds : []))
  const packages = new Set(modules.flatMap((id) => /^.*node_modules[\\/](@[^\\/]+[\\/])?[^\\/]+/.exec(id)?.[0] ?? []))
  writeFileSync(
    file,
    [...packages]
      .sort()
      .map(licenseOf)
      .join(`\n${'='.repeat(80)}\n\n`),
  )
}

function redirectImports(file: string, folder: string): void {
  const compiled = readFileSync(file, 'utf8')
  const up = relative(dirname(file), folder).replaceAll('\\', '/')
  const redirected = Object.entries(VENDORED).reduce(
    (code, [name, from]) => code.replaceAll(`import('${from}')`, `import('./${up}/${name}.js')`),
    compiled,
  )
  if (redirected !== compiled) writeFileSync(file, redirected)
}

/** The package's name, version and license, followed by the license and notice files that it ships. */
function licenseOf(folder: string): string {
  const { name, version, license } = JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8'))
  const files = readdirSync(folder).filter((file) => /^(licen[cs]e|notice|copying)/i.test(file))
  if (license === undefined && files.length === 0) throw new Error(`${name} cannot be bundled: it states no license`)
  const texts = files.map((file) => readFileSync(join(folder, file), 'utf8'))
  return [`${name} ${version} (${license ?? 'see below'})\n`, ...texts].join('\n')
}
