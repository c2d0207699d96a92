/**
 * Plants a defect with a module loader hook that changes one file's source as it loads, so `src` needs no support for it. It must run
 * before this thread first loads the file.
 */
import { registerHooks } from 'node:module'
import type { PlantedDefect } from './planted-defect.ts'

/** Returns a function that throws if the defect was not planted because its file was never loaded. */
export function plant({ name, file, find, replace }: PlantedDefect): () => void {
  const url = new URL(`../../../${file}`, import.meta.url).href
  let planted = false
  registerHooks({
    load(address, context, nextLoad) {
      const loaded = nextLoad(address, context)
      if (address !== url) return loaded
      const source = String(loaded.source)
      const found = source.split(find).length - 1
      if (found !== 1) throw new Error(`defect "${name}": its text occurs ${found} times in ${file}, not once`)
      planted = true
      // Pass a function, because `$` has a special meaning in a replacement string.
      return { ...loaded, source: source.replace(find, () => replace) }
    },
  })
  return () => {
    if (!planted) throw new Error(`defect "${name}": ${file} was not loaded`)
  }
}
