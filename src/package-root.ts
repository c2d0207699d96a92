import { join } from 'node:path'

/**
 * The folder that contains Kobe's `package.json`. Other files must use this instead of `..` paths of their own, because
 * a source file may be at a different depth than its bundle in `dist`.
 */
export const PACKAGE_ROOT = join(import.meta.dirname, '..')
