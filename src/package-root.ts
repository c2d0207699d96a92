import { join } from 'node:path'

/** The folder that holds `package.json`. A source may lie at another depth than its file in `dist`, so no other file counts its way up. */
export const PACKAGE_ROOT = join(import.meta.dirname, '..')
