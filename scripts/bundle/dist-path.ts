/**
 * The folders whose place in `dist` differs from their place in `src`. The package's exports, the node image and the scripts that
 * `kobe envtest` has written name these paths, so they stay when a source moves.
 */
const FOLDERS_IN_DIST: Readonly<Record<string, string>> = {
  'backends/embedded/container-node/': 'container-node/',
  'embedded-kubernetes/control-plane/': 'control-plane/',
  'embedded-kubernetes/envtest/': 'envtest/',
  'embedded-kubernetes/standalone/': 'standalone/',
}

/** Returns the path in `dist` for a path in `src`. Both are relative and use slashes. */
export function distPath(source: string): string {
  const moved = Object.entries(FOLDERS_IN_DIST).find(([folder]) => source.startsWith(folder))
  return moved === undefined ? source : source.replace(...moved)
}
