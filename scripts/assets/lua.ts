/** Lua 5.1, the version of the language in which Argo CD runs health scripts. */
import { join } from 'node:path'
import { sharedCache } from './cache.ts'
import { ensureConda } from './conda.ts'

const VERSION = '5.1.5'
const SHA256 = 'e8ed8f1b0bb2346deb4145d1efe28bb37365e29b8896d4c417e5764a71177116'

const dir = (): string => sharedCache(`lua-${VERSION}`)

export const luaPath = (): string => join(dir(), 'bin', 'lua')

export const ensureLua = (): unknown =>
  ensureConda({
    title: `Lua ${VERSION}`,
    dir: dir(),
    packages: [`lua[version='==${VERSION}',sha256=${SHA256}]`],
    // The interpreter is linked against readline.
    withDependencies: true,
  })
