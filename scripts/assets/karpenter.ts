/**
 * Builds Karpenter with its provider kwok, and kwok itself, which plays the kubelets of that provider's nodes. They need
 * different versions of the Kubernetes libraries, so each has a Go module of its own in test/assets.
 */
import { globSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { parseAllDocuments } from 'yaml'
import { goModule } from './go-module.ts'

const KARPENTER = goModule('karpenter', 'Karpenter', 6)
const KWOK = goModule('kwok', 'kwok', 4)
const PROVIDER = 'sigs.k8s.io/karpenter/kwok'

export interface KarpenterFiles {
  readonly karpenter: string
  /** A JSON array of Karpenter's CustomResourceDefinitions. */
  readonly definitions: string
  readonly kwok: string
}

/** Returns undefined if the programs are not built. */
export function karpenterFiles(): KarpenterFiles | undefined {
  const [karpenter, kwok] = [KARPENTER.dir(), KWOK.dir()]
  if (karpenter === undefined || kwok === undefined) return undefined
  return {
    karpenter: join(karpenter, 'karpenter'),
    definitions: join(karpenter, 'definitions.json'),
    kwok: join(kwok, 'kwok'),
  }
}

/** @throws Error if a build fails */
export function ensureKarpenter(): string | { readonly skipped: string } {
  KWOK.ensure((folder) => KWOK.build('sigs.k8s.io/kwok/cmd/kwok', join(folder, 'kwok')))
  return KARPENTER.ensure((folder) => {
    KARPENTER.build(PROVIDER, join(folder, 'karpenter'))
    const source = KARPENTER.sourceOf(PROVIDER)
    const documents = globSync(['apis/crds/*.yaml', '../pkg/apis/crds/*.yaml'], { cwd: source }).flatMap((file) => [
      ...parseAllDocuments(readFileSync(join(source, file), 'utf8')),
    ])
    writeFileSync(join(folder, 'definitions.json'), JSON.stringify(documents.flatMap((one) => one.toJS() ?? [])))
  })
}
