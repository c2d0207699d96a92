/** Judges generated stories, and counts the seeds that violate each rule. */

export interface SeedOptions {
  readonly seeds: readonly number[]
  readonly trace: boolean
  readonly json: boolean
  /** How many nights a story of waves lasts. */
  readonly nights?: number | undefined
}

interface Judged {
  readonly story: object
  readonly trace: readonly string[]
  readonly violations: readonly { readonly rule: string; readonly message: string }[]
  /** What the judge has accepted although a rule objects. */
  readonly exemptions?: readonly string[]
}

function print({ story, trace, violations }: Judged, isTraced: boolean): void {
  if (violations.length === 0 && !isTraced) return
  console.log([JSON.stringify(story), ...(isTraced ? trace : [])].join('\n'))
  for (const [rule, [first, ...more]] of Map.groupBy(violations, (one) => one.rule))
    console.log(`  ${rule}: ${first?.message}${more.length > 0 ? `, and ${more.length} more` : ''}`)
}

export async function judgeSeeds(
  rules: readonly string[],
  live: (seed: number) => Promise<Judged>,
  options: SeedOptions,
): Promise<number> {
  const { seeds, json } = options
  const found: { seed: number; rule: string }[] = []
  const seedsExempted: Record<string, number> = {}
  for (const seed of seeds) {
    const judged = await live(seed)
    const { violations, exemptions } = judged
    for (const name of new Set(exemptions)) seedsExempted[name] = (seedsExempted[name] ?? 0) + 1
    found.push(...violations.map((one) => ({ seed, ...one })))
    if (!json) print(judged, options.trace)
  }
  const seedsThatViolate = Object.fromEntries(
    rules.map((rule) => [rule, new Set(found.flatMap((one) => (one.rule === rule ? one.seed : []))).size]),
  )
  console.log(
    JSON.stringify({ seeds: seeds.length, seedsThatViolate, seedsExempted, ...(json && { violations: found }) }),
  )
  return found.length === 0 ? 0 : 1
}
