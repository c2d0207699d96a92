/** Bundles the programs and exports of the package. Most of them share `chunks/`, which also holds the libraries. */
import { cpSync } from 'node:fs'
import { extname, isAbsolute, join, posix, relative } from 'node:path'
import { type InputOptions, type OutputChunk, type OutputOptions, type Plugin, rolldown } from 'rolldown'
import { distPath } from './dist-path.ts'

/** The sources that are started, imported by users, or loaded by a computed path. */
const ENTRIES = [
  'main',
  'client/index',
  'embedded-kubernetes/standalone/index',
  'backends/embedded/programs/shared-process',
  'backends/embedded/programs/workloads',
  'embedded-kubernetes/control-plane/yaml/yaml-worker',
  'backends/embedded/container-node/main',
  'backends/embedded/containers/link-process',
  'embedded-kubernetes/envtest/main',
  'pki/certificates',
]

/** A member starts in two thirds of the time, and needs 10 MiB less, if its sources are one file without the code of other programs. */
const MEMBER = 'backends/embedded/programs/member-process'

/**
 * The libraries that a member imports at their first use. They stay out of its file, which is read at every start.
 * IMPORTANT: the file of a CommonJS library, such as yaml, has only a default export.
 */
const LOADED_LATE = ['jose', 'yaml']

/** The libraries that sources load with `createRequire` at their first use. Each becomes a file in `required/`. */
const REQUIRED = ['re2js', 'ws']
const REQUIRE_LIBRARY = /(?<=\b(?:require|createRequire\(import\.meta\.url\))\(')[^.'][^']*(?='\))/g

/** Native addons that ssh2 and ws try to load. Both work without them. */
const NATIVE = /\.node$|^(cpu-features|bufferutil|utf-8-validate)$/

/** Stands for the way from a chunk to `dist`, until it is known which chunk a module is in. */
const TO_DIST = '%TO_DIST%'

const slashed = (path: string): string => path.replaceAll('\\', '/')

/** `target` is the oldest Node.js whose syntax the bundle keeps to. */
export async function bundlePackage(root: string, dist: string, target = 'node26'): Promise<OutputChunk[]> {
  const sources = (names: readonly string[]) => names.map((name) => [distPath(name), join(root, 'src', `${name}.ts`)])
  const libraries = [...REQUIRED, ...LOADED_LATE].map((name) => [`required/${name}`, name])
  const paths = Object.fromEntries(LOADED_LATE.map((name) => [name, `../../../required/${name}.js`]))
  const transform = { target, define: { __dirname: 'import.meta.dirname' } }
  const chunks = await Promise.all([
    bundle(
      root,
      { input: Object.fromEntries([...sources(ENTRIES), ...libraries]), external: NATIVE, transform },
      { dir: dist },
    ),
    bundle(
      root,
      { input: Object.fromEntries(sources([MEMBER])), external: LOADED_LATE, transform },
      { dir: dist, codeSplitting: false, paths },
    ),
  ])
  // These are read or run from beside the code.
  const tables = 'embedded-kubernetes/control-plane/generated'
  cpSync(join(root, 'src', tables), join(dist, distPath(tables)), { recursive: true })
  cpSync(join(root, 'node_modules', 'open', 'xdg-open'), join(dist, 'chunks', 'xdg-open'))
  return chunks.flat()
}

async function bundle(root: string, input: InputOptions, options: OutputOptions): Promise<OutputChunk[]> {
  const src = join(root, 'src')
  await using build = await rolldown({
    ...input,
    cwd: root,
    platform: 'node',
    // Otherwise a chunk could import from a program, and so start it.
    preserveEntrySignatures: 'strict',
    checks: { ineffectiveDynamicImport: false },
    resolve: {
      // The ES modules of the AWS SDK have named exports; its CommonJS build would be bundled as one default export.
      mainFields: ['module', 'main'],
    },
    plugins: [requiredLibraries(src), placedAtItsSource(placeInDist(src)), finishChunks],
  })
  const { output } = await build.write({
    ...options,
    format: 'esm',
    chunkFileNames: 'chunks/[name]-[hash].js',
    comments: false,
  })
  return output.filter((part) => part.type === 'chunk')
}

/** Returns the chunk `entry` and all that it may load. */
export function chunksReachedFrom(entry: string, chunks: readonly OutputChunk[]): OutputChunk[] {
  const reached = new Set(chunks.filter(({ fileName }) => fileName === entry))
  for (const { imports, dynamicImports } of reached)
    for (const chunk of chunks) if ([...imports, ...dynamicImports].includes(chunk.fileName)) reached.add(chunk)
  return [...reached]
}

/** A source sees itself where it would be if it were compiled alone. A library sees the chunk that holds it. */
function placeInDist(src: string): Place {
  return (path) => {
    if (!isAbsolute(path) || !path.startsWith(src)) return { url: 'import.meta.url', dirname: 'import.meta.dirname' }
    const file = `${TO_DIST}/${distPath(slashed(relative(src, path))).replace(/\.ts$/, '.js')}`
    return {
      url: `new URL("${file}", import.meta.url).href`,
      dirname: `(import.meta.dirname + "/${posix.dirname(file)}")`,
    }
  }
}

function requiredLibraries(src: string): Plugin {
  const fileOf = (name: string, importer: string): string => {
    if (!REQUIRED.includes(name)) throw new Error(`${importer} requires ${name}: add it to REQUIRED`)
    const folder = posix.dirname(distPath(slashed(relative(src, importer))))
    return `./${posix.relative(folder, `required/${name}.js`)}`
  }
  return {
    name: 'required-libraries',
    transform: {
      filter: { code: 'createRequire' },
      handler: (code, id) => (id.startsWith(src) ? code.replace(REQUIRE_LIBRARY, (name) => fileOf(name, id)) : null),
    },
  }
}

const finishChunks: Plugin = {
  name: 'finish-chunks',
  generateBundle(_, bundle) {
    for (const part of Object.values(bundle)) {
      if (part.type !== 'chunk') continue
      part.code = toAscii(part.code.replaceAll(TO_DIST, posix.relative(posix.dirname(part.fileName), '') || '.'))
    }
  },
}

/** V8 stores a script in twice the memory if it has any character outside Latin-1, which would cost each member 4 MiB. */
function toAscii(code: string): string {
  return code.replace(/[^\0-\x7f]/g, (unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`)
}

/** Matches a `require` of a sibling source file that reuses the requiring file's extension. */
const REQUIRE_SOURCE = /\brequire\(`\.\/([\w-]+)\$\{extname\(import\.meta\.url\)\}`\)/
const MAKE_REQUIRE = /^const require = createRequire\(import\.meta\.url\);?$/m

/** Returns the code that stands for `import.meta.url` and `import.meta.dirname` in the module at `path`. */
type Place = (path: string) => { readonly url: string; readonly dirname: string }

/** Resolves paths that a source derives from its own location against that location, and bundles the Kobe sources it requires. */
function placedAtItsSource(place: Place): Plugin {
  return {
    name: 'placed-at-its-source',
    transform(code, id) {
      if (!code.includes('import.meta')) return undefined
      const requiresSource = REQUIRE_SOURCE.test(code)
      const visible = requiresSource
        ? code
            .replace(MAKE_REQUIRE, '')
            .replace(REQUIRE_SOURCE, (_, name: string) => `require('./${name}${extname(id)}')`)
        : code
      const placed = visible.replace(/import\.meta\.(url|dirname)/g, (_, key: 'url' | 'dirname') => place(id)[key])
      return { code: placed, map: null }
    },
  }
}
