/**
 * Compares a measurement of this checkout with the same one of an earlier commit. The two run in turn, so that other load on the
 * machine affects both, and the medians of the rounds are compared.
 */
import { spawnSync } from 'node:child_process'
import { join } from 'node:path'
import { bundle, openBaseline } from './baseline.ts'
import { summarize } from './statistics.ts'

const ROOT = join(import.meta.dirname, '..', '..')

/** An empty bound means that the figure is only printed. */
export interface Bound {
  /** The highest allowed multiple of the baseline's value. */
  readonly ratio?: number
  /** The highest allowed value. */
  readonly value?: number
}

const NO_REGRESSION: Bound = { ratio: 1.1 }

type Figures = Readonly<Record<string, number>>

export interface BesideBaseline {
  /** Runs `bench/<name>.ts`. */
  readonly name: string
  readonly args: readonly string[]
  /** What the result says about the set-up. */
  readonly about?: object
  /** The commit to compare with. */
  readonly baseline: string
  readonly rounds: number
  /** Runs this checkout's script for both sides, with `--root <checkout>`. By default each checkout runs its own script. */
  readonly sharesScript?: boolean
  /** Bundles both checkouts first. */
  readonly usesBundles?: boolean
  /** Picks the figures from the JSON that the script prints. Lower is better. */
  figures(printed: unknown): Figures
  /** Bounds by figure. Other figures may be at most a tenth above the baseline. */
  readonly bounds?: Readonly<Record<string, Bound>>
}

/** Prints the comparison and returns the exit code: 1 if a figure is above its bound. */
export function compareWithBaseline(options: BesideBaseline): number {
  const baseline = openBaseline(options.baseline)
  try {
    if (options.usesBundles) [baseline.root, ROOT].forEach(bundle)
    const earlier: Figures[] = []
    const present: Figures[] = []
    for (let round = 0; round < options.rounds; round += 1) {
      console.error(`round ${round + 1} of ${options.rounds}`)
      earlier.push(runOne(baseline.root, options))
      present.push(runOne(ROOT, options))
    }
    const compared = Object.keys(earlier[0] ?? {}).map((name) => {
      const valuesOf = (rounds: readonly Figures[]) => rounds.map((figures) => figures[name] ?? Number.NaN)
      return [name, compare(valuesOf(earlier), valuesOf(present), options.bounds?.[name] ?? NO_REGRESSION)] as const
    })
    const ok = compared.every(([, figure]) => figure.ok)
    const result = {
      bench: options.name,
      ...options.about,
      baseline: baseline.commit,
      ok,
      figures: Object.fromEntries(compared),
    }
    console.log(JSON.stringify(result, null, 2))
    return ok ? 0 : 1
  } finally {
    baseline.remove()
  }
}

/** A figure that is missing is NaN, which fails every bound. */
export function compare(earlier: readonly number[], present: readonly number[], bound: Bound) {
  const [before, now] = [summarize(earlier).p50, summarize(present).p50]
  const ratio = Math.round((now / before) * 1000) / 1000
  const ok = (bound.ratio === undefined || ratio <= bound.ratio) && (bound.value === undefined || now <= bound.value)
  return { baseline: before, present: now, ratio, bound, ok, rounds: `${earlier.join(' ')} -> ${present.join(' ')}` }
}

/** The exit code is ignored, because a script that misses bounds of its own still prints its figures. */
function runOne(root: string, { name, args, figures, sharesScript }: BesideBaseline): Figures {
  const script = join(sharesScript ? ROOT : root, 'bench', `${name}.ts`)
  const { stdout, error } = spawnSync(process.execPath, [script, ...args, ...(sharesScript ? ['--root', root] : [])], {
    cwd: root,
    encoding: 'utf8',
    stdio: ['ignore', 'pipe', 'inherit'],
    maxBuffer: 64 * 1024 * 1024,
  })
  if (error !== undefined) throw error
  if (!stdout.includes('{')) throw new Error(`bench/${name}.ts printed no figures for ${root}; see its output above`)
  return figures(JSON.parse(stdout.slice(stdout.indexOf('{'))))
}
