/** Parses resource paths such as `/api/v1/namespaces/NS/RESOURCE/NAME/SUBRESOURCE`. */

export interface ResourcePath {
  readonly group: string
  readonly version: string
  readonly plural: string
  readonly namespace?: string
  readonly name?: string
  /** The subresource, or an empty string if there is none. It may contain slashes, as in `proxy/some/path`. */
  readonly subresource: string
  /** True if the path has the obsolete form `/api/v1/watch/...`. */
  readonly watch: boolean
}

/** Returns undefined for a non-resource path, such as discovery, health or an unknown path. */
export function parseResourcePath(path: string): ResourcePath | undefined {
  const [root, ...parts] = splitPath(path) ?? []
  if (root !== 'api' && root !== 'apis') return undefined
  const [group, version, ...rest] = root === 'api' ? ['', ...parts] : parts
  if (group === undefined || version === undefined || rest.length === 0) return undefined
  const watch = rest[0] === 'watch' && rest.length > 1
  return { group, version, watch, ...parseTail(watch ? rest.slice(1) : rest) }
}

type Tail = Pick<ResourcePath, 'plural' | 'namespace' | 'name' | 'subresource'>

function parseTail([plural = '', name, ...others]: readonly string[]): Tail {
  const inside = plural === 'namespaces' && name !== undefined && others.length > 0 && !isOwnSubresource(others)
  if (!inside) return withName({ plural, subresource: others.join('/') }, name)
  const [innerPlural = '', innerName, ...innerRest] = others
  return withName({ plural: innerPlural, namespace: name, subresource: innerRest.join('/') }, innerName)
}

function withName(tail: Tail, name: string | undefined): Tail {
  return name === undefined ? tail : { ...tail, name }
}

/**
 * Returns true for the rest of `namespaces/NS/status` or `namespaces/NS/finalize`, which address the Namespace itself
 * and not a resource in it.
 */
function isOwnSubresource(rest: readonly string[]): boolean {
  return rest.length === 1 && (rest[0] === 'status' || rest[0] === 'finalize')
}

/** Splits a path into its decoded segments. Returns undefined if it has an invalid percent-escape. */
function splitPath(path: string): string[] | undefined {
  try {
    // The path is decoded before it is split, so an escaped slash also separates segments, as in kube-apiserver.
    const plain = path.includes('%') ? decodeURIComponent(path) : path
    return plain.split('/').filter((part) => part !== '')
  } catch {
    return undefined
  }
}
