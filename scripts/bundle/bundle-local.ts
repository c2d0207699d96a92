/** Bundles the compiled CLI into `dist/local.js`, from which `kobe with-lease --local` starts a second sooner than from its modules. */
import { dirname, isAbsolute, join, relative } from 'node:path'
import { rolldown } from 'rolldown'
import { OUTSIDE_MAIN, type Place, placedAtItsSource } from './bundle-programs.ts'
import { writeLicenses } from './vendor-packages.ts'

export async function bundleLocal(root: string, dist: string): Promise<void> {
  const fromDist = (path: string) => JSON.stringify(`/${relative(dist, path).replaceAll('\\', '/')}`)
  // The package may be installed anywhere, so a module's place is relative to the bundle.
  const place: Place = (path) => {
    // The bundler's own helpers have no file.
    if (!isAbsolute(path)) return { url: 'import.meta.url', dirname: 'import.meta.dirname' }
    if (!path.startsWith(dist)) throw new Error(`${path} cannot be bundled: it depends on its own location`)
    return {
      url: `new URL("." + ${fromDist(path)}, import.meta.url).href`,
      dirname: `(import.meta.dirname + ${fromDist(dirname(path))})`,
    }
  }
  await using build = await rolldown({
    input: { local: join(dist, 'main.js') },
    platform: 'node',
    cwd: root,
    // `dist` may lie outside the clone.
    resolve: { modules: ['node_modules', join(root, 'node_modules')] },
    external: [OUTSIDE_MAIN, /^\.[./]*\/vendor\/[\w-]+\.js$/],
    plugins: [placedAtItsSource(place)],
  })
  const { output } = await build.write({ dir: dist, format: 'esm', codeSplitting: false, comments: false })
  writeLicenses(join(dist, 'local.LICENSES.txt'), output)
}
