/** Bundles of compiled programs, which start much sooner than their modules. */
import { basename, dirname, isAbsolute, join, relative } from 'node:path'
import { rolldown } from 'rolldown'
import { OUTSIDE_MAIN, type Place, placedAtItsSource } from './bundle-programs.ts'
import { writeLicenses } from './vendor-packages.ts'

/** `dist/local.js` is the CLI for `kobe with-lease --local`. */
export const bundleLocal = (root: string, dist: string): Promise<void> =>
  bundle({ root, dist, entry: 'main.js', output: 'local.js', codeSplitting: false })

/** The bundle takes the place of its entry. What the server may never need goes into further files beside it. */
export const bundleServer = (root: string, dist: string, entry: string): Promise<void> =>
  bundle({ root, dist, entry, output: entry, codeSplitting: true })

interface Bundle {
  readonly root: string
  readonly dist: string
  /** Both are relative to `dist`. */
  readonly entry: string
  readonly output: string
  readonly codeSplitting: boolean
}

async function bundle({ root, dist, entry, output: file, codeSplitting }: Bundle): Promise<void> {
  const [dir, name] = [dirname(join(dist, file)), basename(file, '.js')]
  const fromBundle = (path: string) => JSON.stringify(`/${relative(dir, path).replaceAll('\\', '/')}`)
  // The package may be installed anywhere, so a module's place is relative to the bundle.
  const place: Place = (path) => {
    // The bundler's own helpers have no file.
    if (!isAbsolute(path)) return { url: 'import.meta.url', dirname: 'import.meta.dirname' }
    if (!path.startsWith(dist)) throw new Error(`${path} cannot be bundled: it depends on its own location`)
    return {
      url: `new URL("." + ${fromBundle(path)}, import.meta.url).href`,
      dirname: `(import.meta.dirname + ${fromBundle(dirname(path))})`,
    }
  }
  await using build = await rolldown({
    input: { [name]: join(dist, entry) },
    platform: 'node',
    cwd: root,
    checks: { ineffectiveDynamicImport: false },
    // `dist` may lie outside the clone.
    resolve: { modules: ['node_modules', join(root, 'node_modules')] },
    external: [OUTSIDE_MAIN, /^\.[./]*\/vendor\/[\w-]+\.js$/],
    plugins: [placedAtItsSource(place)],
  })
  const { output } = await build.write({ dir, format: 'esm', codeSplitting, comments: false })
  writeLicenses(join(dir, `${name}.LICENSES.txt`), output)
}
