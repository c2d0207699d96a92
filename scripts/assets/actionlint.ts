/** actionlint, which checks the example workflows against the action. */
import { join } from 'node:path'
import { sharedCache } from './cache.ts'
import { ensureConda } from './conda.ts'

const VERSION = '1.7.12'
const SHA256 = '1fff5ee0d83045ef90104ca83f52b4c44feb4ab2036fc7903fe9733f50721209'

const dir = (): string => sharedCache(`actionlint-${VERSION}`)

/** The file exists only after it has been installed. */
export const actionlintPath = (): string => join(dir(), 'bin', 'actionlint')

export const ensureActionlint = (): unknown =>
  ensureConda({
    title: `actionlint ${VERSION}`,
    dir: dir(),
    packages: [`actionlint[version='==${VERSION}',sha256=${SHA256}]`],
  })
