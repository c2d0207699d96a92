/** Judges generated stories, and counts the seeds that violate each rule. */

export interface SeedOptions {
  readonly seeds: readonly number[]
  readonly trace: boolean
  readonly json: boolean
}

interface Judged {
  readonly story: object
  readonly trace: readonly string[]
  readonly violations: readonly { readonly rule: string; readonly message: string }[]
}

export async function judgeSeeds(
  rules: readonly string[],
  live: (seed: number) => Promise<Judged>,
  options: SeedOptions,
): Promise<number> {
  const { seeds, json } = options
  const found: { seed: number; rule: string }[] = []
  for (const seed of seeds) {
    const { story, trace, violations } = await live(seed)
    found.push(...violations.map((one) => ({ seed, ...one })))
    if (json || (violations.length === 0 && !options.trace)) continue
    console.log([JSON.stringify(story), ...(options.trace ? trace : [])].join('\n'))
    for (const [rule, [first, ...more]] of Map.groupBy(violations, (one) => one.rule))
      console.log(`  ${rule}: ${first?.message}${more.length > 0 ? `, and ${more.length} more` : ''}`)
  }
  const seedsThatViolate = Object.fromEntries(
    rules.map((rule) => [rule, new Set(found.flatMap((one) => (one.rule === rule ? one.seed : []))).size]),
  )
  console.log(JSON.stringify({ seeds: seeds.length, seedsThatViolate, ...(json && { violations: found }) }))
  return found.length === 0 ? 0 : 1
}
