/** Everything that the syncer runs. */
import type { CreatePart } from './frame.ts'

export const PARTS: readonly CreatePart[] = []
