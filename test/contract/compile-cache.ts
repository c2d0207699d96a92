import { join } from 'node:path'

/** All tests on this machine share this cache. The first start of a member fills it, which makes later starts fast. */
export const compileCacheDir = join(import.meta.dirname, '../../node_modules/.cache/kobe-members')
