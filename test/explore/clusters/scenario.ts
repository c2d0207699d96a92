/** Generates a cluster, its tenants and an operation from a seed. Each ingredient declares what it may cause; the observer allows no more. */
import { seededRandom } from '../../support/fixtures/seeded-random.ts'
import { FULL_NODES, onePerNode } from './full-nodes.ts'
import { type Fate, isReplaced, WAYS, type Way } from './ways.ts'

export interface App {
  readonly name: string
  /** `Custom` is an operator that owns its pods directly. */
  readonly kind: 'Deployment' | 'StatefulSet' | 'ReplicaSet' | 'Custom' | 'DaemonSet' | 'Job'
  readonly replicas: number
  readonly spec?: object
  /** Apps with the same value share one Service. Default: its name. */
  readonly service?: string
  /** No Service selects it, as is usual for the consumers of a queue. */
  readonly isUnserved?: true
  /** Apps with the same name share one budget. */
  readonly budget?: { readonly name: string; readonly spec: object; readonly onlyFirstPod?: true }
  /** Its operator closes the budget for this many seconds after each eviction. */
  readonly rebalancesFor?: number
  /** The number of the worker on which all of its first pods start. */
  readonly on?: number
  readonly pod?: object
  /** Annotations of the simulated kubelet, without their prefix. */
  readonly script?: Readonly<Record<string, string>>
  /** The pod of this name never becomes Ready. */
  readonly brokenPod?: string
  /** It is a fail-closed webhook for all pods, including its own. */
  readonly isWebhook?: true
  /** Its successors are refused, never become Ready, or crash on every node, until somebody mends it. That may stop an operation. */
  readonly trouble?: 'quota' | 'unready' | 'crash'
  /** Only its first pod works. All later ones crash on every node, as after a bad ConfigMap. */
  readonly isSick?: true
  /** A quota leaves it one pod from the start. A full quota admits the successor of that pod, and an overdrawn one does not. */
  readonly quota?: 'full' | 'overdrawn'
  /** Its pods fit only one node, so it may have a gap. */
  readonly isPinned?: true
  /** Each of its pods fits only the worker of its number. */
  readonly isSpreadOut?: true
  /** Its pods fit only the first three workers, and their replacements. */
  readonly isConfined?: true
  /** Somebody keeps deleting its pods, one at a time. */
  readonly turnsOver?: true
  /** One Ready member has the role that the Service `NAME-rw` selects. At first it is the member of this number. */
  readonly primary?: number
  /** The name of the app that adds a sidecar to its pods. That webhook is skipped while it is down. */
  readonly injectedBy?: string
  /** A rule that was added after its pods had started refuses their successors. */
  readonly refusedBy?: 'quota' | 'security' | 'account' | 'webhook'
  /** Its pods fail by themselves. Nothing is owed to it, and it must hold nothing. */
  readonly flaps?: true
  /** Which of its pods may block their node. */
  readonly blocks?: 'all' | 'ready'
  /** What its tenant does a while after its pods have moved and recovered. A typo in a DaemonSet blocks the nodes that still run the old revision. */
  readonly later?: 'typo' | 'deploy' | 'grow' | 'shrink' | 'delete'
}

/** Each target gets a new taint of this effect or this condition, or lacks its GPUs. A new node may also register with a cordon. */
export interface Closure {
  readonly by: 'NoSchedule' | 'NoExecute' | 'NetworkUnavailable' | 'DiskPressure' | 'Cordon' | 'Gpus'
  /** The node opens again after this time, which must cost no failure. Without it, the node stays closed until somebody mends it. */
  readonly forSeconds?: number
  /** Staying nodes close once the first drain is over, and not at the first cordon. */
  readonly isLate?: boolean
}

/** The first target that is in service loses power. */
export interface PowerLoss {
  /** This time counts from the cordon of the next batch. On a staying node, it counts from when a moved pod is Ready there. */
  readonly afterSeconds: number
  /** The node boots again after this time, which must cost no failure. Without it, the node stays off until somebody starts it. */
  readonly forSeconds?: number
}

/** New pods on targets are Ready, and fail the cluster's service check. */
export interface Degradation {
  /** Names the app whose pods are affected. Without it, all pods but daemons are. */
  readonly only?: string
  /** How long such a pod serves well at first. */
  readonly afterSeconds?: number
}

export interface Ingredient {
  readonly name: string
  readonly apps?: readonly App[]
  /** The number of a worker that somebody has cordoned. A dead one never returns, and blocks only itself. */
  readonly cordoned?: number
  readonly dead?: number
  /** A failing hook may stop an operation until somebody mends it. */
  readonly hook?: 'passes' | 'fails'
  /** How pods fail on a target: those of the app `only`, or else all but daemons. */
  readonly breaksNodes?: { readonly how: keyof typeof FAILURES; readonly only?: string }
  /** When the first node goes down, the operator's watch of pods falls silent, and a pod of this app turns unready for a while. */
  readonly silences?: string
  /** The name of the DaemonSet whose pods crash on targets, soon after each start. */
  readonly breaksAgent?: string
  readonly closesNodes?: Closure
  readonly cutsPower?: PowerLoss
  readonly degradesPods?: Degradation
  /** An autoscaler adds nodes and removes its empty ones, and Kobe makes room through it. */
  readonly autoscales?: true
  /** Sets the cluster's `drain.onTimeout` to `Force`. */
  readonly forces?: true
  /** Sets the cluster's `pace.soakTime`. */
  readonly soakTime?: string
  /** A restarted kubelet renews its Lease for this long before it posts its status. */
  readonly statusDelay?: string
  /** The number of the worker that takes over two minutes to boot, so that the turns of others overlap with its own. */
  readonly slowWorker?: number
  /** Seconds after the start of the first operation. */
  readonly killOperatorAt?: readonly number[]
  /** The process of a retirement is killed after each of these times in seconds, and resumed. */
  readonly killRunAfter?: readonly number[]
  /** A local volume is bound on this worker, before the retirement or this long after its start. */
  readonly onlyCopy?: { readonly on: number; readonly afterSeconds?: number }
}

export interface Retirement {
  /** The numbers of the workers that go. */
  readonly chosen: readonly number[]
  /** With `replaces`, the command deletes the Node, and a new one joins a minute later. */
  readonly command: 'none' | 'deletes' | 'replaces'
}

export interface Scenario {
  readonly seed: number
  readonly workers: number
  readonly operation: Exclude<Way, 'retirement-with-replace'>
  readonly retirement?: Retirement
  readonly maxUnavailable: number
  /** How often a failed operation is repeated. */
  readonly repeats: number
  /** Whether troubles are mended before the last repeat. */
  readonly mends: boolean
  /** Whether the operator may read the custom resources that own pods. Its role does not allow that by default. */
  readonly readsOwners: boolean
  readonly ingredients: readonly Ingredient[]
}

/** Annotations of the simulated kubelet, without their prefix. */
export const FAILURES = {
  image: { 'no-image': 'true' },
  crash: { 'crash-after': '1s', 'never-ready': 'true' },
  unready: { 'never-ready': 'true' },
  lateCrash: { 'crash-after': '8s' },
} as const

/** Half of it still covers the slowest pod's stop. Time cannot jump in a run, so the default would double the cost of each block. */
export const RUN_NODE_TIMEOUT = '16m'

const MIN_WORKERS = 5

function diceOf(seed: number) {
  const random = seededRandom(seed * 7919)
  const between = (low: number, high: number): number => low + Math.floor(random() * (high - low + 1))
  const pick = <const T>(...choices: T[]): T => choices[between(0, choices.length - 1)]!
  const worker = (): number => between(1, MIN_WORKERS)
  /** An app of any owner, whose pods are spread or begin on one node. */
  const app = (name: string, more: Partial<App> = {}): App => ({
    name,
    kind: pick('Deployment', 'Deployment', 'StatefulSet', 'ReplicaSet', 'Custom'),
    replicas: between(1, 4),
    script: { 'ready-delay': pick('1s', '8s', '30s') },
    ...(random() < 0.5 && { on: worker() }),
    ...more,
  })
  return { random, between, pick, worker, app }
}

type Recipe = (name: string, dice: ReturnType<typeof diceOf>) => Omit<Ingredient, 'name'>

const PARALLEL = { kind: 'StatefulSet', spec: { podManagementPolicy: 'Parallel' } } as const

/** The first worker runs pods of low priority, and the next two run a pod each that fits only in their place. A worker has 4 CPUs. */
export function crowdedWorkers(name: string, victims: 'budgeted' | 'confined' | 'movable' | 'placeholder'): App[] {
  const isHarmful = victims === 'budgeted' || victims === 'confined'
  const sized = (cpu: string, priority: number) =>
    ({
      kind: 'Deployment',
      pod: { priority, containers: [{ name: 'main', image: name, resources: { requests: { cpu } } }] },
      script: { 'ready-delay': '8s' },
    }) as const
  const low: App = {
    ...{ name: `${name}-low`, replicas: 2, on: 1, ...sized('1200m', victims === 'placeholder' ? -10 : 0) },
    ...(victims === 'budgeted' && { budget: { name, spec: { minAvailable: 1 } } }),
    ...((victims === 'confined' || victims === 'placeholder') && { isConfined: true, isPinned: true }),
  }
  const high = [2, 3].map(
    (on): App => ({
      name: `${name}-high-${on}`,
      replicas: 1,
      on,
      isConfined: true,
      isPinned: true,
      ...sized('3', 1000),
      ...(isHarmful && { blocks: 'all' }),
    }),
  )
  return [low, ...high]
}

const RECIPES: Readonly<Record<string, Recipe>> = {
  plain: (name, { app }) => ({ apps: [app(name)] }),
  operator: (name, { app, between }) => ({ apps: [app(name, { kind: 'Custom', replicas: between(2, 3) })] }),
  crowd: (name, { app, worker }) => ({ apps: [app(name, { kind: 'Deployment', replicas: 8, on: worker() })] }),
  budget: (name, { app, pick, between }) => {
    const budget = { name, spec: pick({ maxUnavailable: 1 }, { minAvailable: 1 }, { maxUnavailable: '100%' }) }
    return { apps: [app(name, { kind: pick('Deployment', 'StatefulSet'), replicas: between(2, 4), budget })] }
  },
  'shared-service': (name, { app, worker }) => {
    const shared = { replicas: 1, service: name, on: worker() }
    return { apps: [app(`${name}-a`, shared), app(`${name}-b`, shared)] }
  },
  'shared-budget': (name, { app, worker }) => {
    const shared = { kind: 'Deployment', replicas: 2, budget: { name, spec: { minAvailable: 1 } } } as const
    return { apps: [app(`${name}-a`, { ...shared, on: worker() }), app(`${name}-b`, shared)] }
  },
  'closed-budget': (name, { app, worker }) => {
    const budget = { name, spec: { maxUnavailable: 0 } }
    return { apps: [app(name, { kind: 'Deployment', on: worker(), budget, blocks: 'all' })] }
  },
  'crashing-budget': (name, { app, worker }) => {
    const broken = { script: { 'crash-after': '1s', 'never-ready': 'true' }, flaps: true, blocks: 'all' } as const
    const budget = { name, spec: { maxUnavailable: 1 } }
    return { apps: [app(name, { kind: 'Deployment', replicas: 2, on: worker(), budget, ...broken })] }
  },
  'broken-member': (name, { app, pick }) => {
    const replicas = pick(3, 5)
    return {
      apps: [app(name, { ...PARALLEL, replicas, brokenPod: `${name}-1`, ...(replicas === 3 && { blocks: 'ready' }) })],
    }
  },
  webhook: (name, { app, pick }) => {
    const replicas = pick(1, 2)
    return { apps: [app(name, { replicas, isWebhook: true, ...(replicas === 1 && { blocks: 'all' }) })] }
  },
  pinned: (name, { app, worker }) => {
    const on = worker()
    return {
      apps: [app(name, { on, isPinned: true, pod: { nodeSelector: { 'kubernetes.io/hostname': `worker-${on}` } } })],
    }
  },
  'slow-stop': (name, { app, worker }) => {
    const slow = { script: { 'stop-delay': '400s' }, pod: { terminationGracePeriodSeconds: 600 } }
    return { apps: [app(name, { kind: 'Deployment', replicas: 1, on: worker(), ...slow })] }
  },
  'slow-start': (name, { app, worker }) => {
    const slow = { script: { 'ready-delay': '110s' }, budget: { name, spec: { maxUnavailable: 1 } } }
    return { apps: [app(name, { kind: 'Deployment', replicas: 4, on: worker(), ...slow })] }
  },
  flapping: (name, { app }) => ({
    apps: [app(name, { ...PARALLEL, replicas: 1, script: { 'crash-after': '60s' }, flaps: true })],
  }),
  trouble: (name, { app, pick }) => {
    const trouble = pick<Partial<App>>(
      { trouble: 'quota' },
      { kind: 'Deployment', quota: 'full' },
      { kind: 'Deployment', quota: 'overdrawn', blocks: 'all' },
      { trouble: 'unready' },
    )
    return { apps: [app(name, { replicas: 3, ...trouble })] }
  },
  typo: (name, { app, pick }) => {
    const spec = { strategy: { type: 'Recreate' } }
    return {
      apps: [app(name, { on: 1, later: 'typo', ...pick({ kind: 'Deployment', spec }, { kind: 'Deployment' }) })],
    }
  },
  tenant: (name, { app, pick }) => ({
    apps: [app(name, { on: 1, replicas: 3, later: pick('deploy', 'shrink', 'delete') })],
  }),
  autoscaler: (name, { app }) => ({
    apps: [{ ...app(name), kind: 'Deployment', replicas: 1, on: 1, pod: onePerNode(name), later: 'grow' }],
  }),
  daemon: (name, { pick }) => ({ apps: [{ name, kind: 'DaemonSet', replicas: 0, ...pick({}, { later: 'typo' }) }] }),
  job: (name, { worker }) => ({
    apps: [{ name, kind: 'Job', replicas: 1, on: worker(), script: { 'run-for': '10h' } }],
  }),
  turnover: (name, { app, pick }) => ({
    apps: ['a', 'b', 'c'].map((part) =>
      app(`${name}-${part}`, {
        kind: pick('Deployment', 'ReplicaSet'),
        replicas: pick(2, 3),
        script: { 'ready-delay': '70s' },
        turnsOver: true,
      }),
    ),
  }),
  priorities: (name, { pick }) => ({
    apps: crowdedWorkers(name, pick('budgeted', 'confined', 'movable', 'placeholder')),
  }),
  primary: (name, { app, pick, between }) => {
    const { on: _spread, ...database } = app(name, {
      kind: pick('StatefulSet', 'Custom'),
      replicas: 3,
      primary: between(0, 2),
    })
    return { apps: [{ ...database, isSpreadOut: true, isPinned: true }] }
  },
  'pinned-members': (name, { pick }) => {
    const broken = pick({}, { brokenPod: `${name}-2` })
    return { apps: [{ name, kind: 'Custom', replicas: 3, isSpreadOut: true, isPinned: true, ...broken }] }
  },
  'partial-budget': (name, { app, worker }) => {
    const budget = { name, spec: { minAvailable: 0 }, onlyFirstPod: true } as const
    return { apps: [app(name, { ...PARALLEL, replicas: 3, on: worker(), budget })] }
  },
  rebalancing: (name, { app }) => ({
    apps: [app(name, { ...PARALLEL, replicas: 2, budget: { name, spec: { maxUnavailable: 1 } }, rebalancesFor: 450 })],
  }),
  injector: (name, { app, pick, worker }) => {
    const [on, pod] = [worker(), pick({}, { priorityClassName: 'system-cluster-critical' })]
    const meshed = ['a', 'b'].map((part) => app(`meshed-${part}`, { on, injectedBy: name }))
    return { apps: [app(name, { kind: 'Deployment', replicas: 1, on, pod }), ...meshed] }
  },
  refused: (name, { app, pick }) => ({
    apps: [app(name, { replicas: 1, refusedBy: pick('quota', 'security', 'account', 'webhook'), blocks: 'ready' })],
  }),
  cordoned: (_, { worker }) => ({ cordoned: worker() }),
  dead: (_, { worker }) => ({ dead: worker() }),
  hook: (_, { pick }) => ({ hook: pick('passes', 'fails') }),
  kills: (_, { between }) => ({ killOperatorAt: [between(1, 20), between(21, 200)] }),
}

type FaultRecipe = (
  name: string,
  dice: ReturnType<typeof diceOf>,
  closures: Closure['by'][],
) => Omit<Ingredient, 'name'>

/** A cluster gets at most one of these, because nobody could tell which of two a result has to name. */
const FAULTS: Readonly<Record<string, FaultRecipe>> = {
  'bad-change': (name, { pick }) => ({
    apps: [{ name, kind: 'Deployment', replicas: MIN_WORKERS }],
    breaksNodes: { how: pick('image', 'crash', 'unready'), ...pick({}, { only: name }) },
  }),
  closed: (name, { pick }, closures) => ({
    apps: [{ name, kind: 'Deployment', replicas: 3 }],
    closesNodes: { by: pick(...closures), ...pick({}, {}, { forSeconds: 20 }, { forSeconds: 150 }) },
  }),
  'power-cut': (name, { pick, between }) => ({
    apps: [{ name, ...PARALLEL, replicas: 3, ...pick({}, { budget: { name, spec: { maxUnavailable: 1 } } }) }],
    cutsPower: { afterSeconds: between(2, 12), ...pick({}, { forSeconds: 120 }) },
    // With the default soak, the next node would mostly be down before the Lease is old enough to tell.
    soakTime: '35s',
  }),
  'bad-signal': (name, { pick }) => ({
    apps: [{ name, kind: 'Deployment', replicas: MIN_WORKERS }],
    degradesPods: pick({}, { only: name }, { only: name }),
  }),
  sick: (name, { app, pick }) => ({
    apps: [app(name, { replicas: 2, ...pick<Partial<App>>({ isSick: true, blocks: 'ready' }, { trouble: 'crash' }) })],
  }),
  silence: (name) => ({ apps: [{ name, kind: 'Deployment', replicas: 2, on: 2 }], silences: name }),
}

/** Ways and faults take turns, and their numbers have no common divisor. So each pair occurs once in any 72 seeds in a row. */
const WAY_TURNS = Object.keys(WAYS) as Way[]
const FAULT_TURNS = [undefined, ...Object.keys(FAULTS), undefined, undefined]

export const wayOfSeed = (seed: number): Way => WAY_TURNS[seed % WAY_TURNS.length]!

/**
 * A NoExecute taint on the staying nodes would end every service, whatever Kobe does. A new node may have a cordon if its predecessor
 * had one, so that closure needs a cluster without any.
 */
const closuresFor = (fate: Fate, others: readonly Ingredient[]): Closure['by'][] => [
  ...(['NoSchedule', 'NetworkUnavailable', 'DiskPressure'] as const),
  ...(fate === 'removed' ? [] : (['NoExecute'] as const)),
  ...(isReplaced(fate) && !others.some(({ cordoned }) => cordoned) ? (['Cordon'] as const) : []),
]

function asRetirement(dice: ReturnType<typeof diceOf>, scenario: Scenario, replaces: boolean): Scenario {
  const { random, between, pick, worker } = dice
  const command = replaces ? 'replaces' : pick('none', 'deletes', 'deletes')
  const chosen = [...new Set(Array.from({ length: between(2, 4) }, worker))].slice(0, 3).sort()
  const on = pick(worker(), pick(...chosen))
  const onlyCopy = pick({ on }, { on, afterSeconds: between(1, 60) })
  const killRunAfter = [between(1, 60), between(20, 200)]
  const ingredients = [
    ...scenario.ingredients,
    ...(random() < 0.2 ? [{ name: 'only-copy', onlyCopy }] : []),
    ...(random() < 0.35 ? [{ name: 'kills', killRunAfter }] : []),
  ]
  return { ...scenario, retirement: { chosen, command }, ingredients }
}

/** A run has no hooks, no operator that could be killed, and no cache that could fall silent. */
const suitsRun = ({ hook, silences, killOperatorAt }: Ingredient): boolean => !(hook ?? silences ?? killOperatorAt)

/** Most clusters are small, because they show nearly everything at a fraction of the cost. */
export function generateScenario(seed: number): Scenario {
  const dice = diceOf(seed)
  const { random, between, pick } = dice
  const [way, fault] = [wayOfSeed(seed), FAULT_TURNS[seed % FAULT_TURNS.length]]
  const { fate, driver } = WAYS[way]
  const names = new Set(Array.from({ length: between(2, 6) }, () => pick(...Object.keys(RECIPES))))
  const ingredients: Ingredient[] = [...names].map((name) => ({ name, ...RECIPES[name]!(name, dice) }))
  if (fault) ingredients.push({ name: fault, ...FAULTS[fault]!(fault, dice, closuresFor(fate, ingredients)) })
  if (way === 'restart' && random() < 0.25)
    ingredients.push({ name: 'late-status', statusDelay: pick('3s', '15s', '45s') })
  const scenario: Scenario = {
    seed,
    workers: random() < 0.04 ? between(12, 50) : between(MIN_WORKERS, 7),
    operation: way === 'retirement-with-replace' ? 'retirement' : way,
    maxUnavailable: pick(1, 1, 2, 3),
    repeats: pick(0, 1, 2),
    mends: random() < 0.5,
    readsOwners: random() < 0.5,
    ingredients: driver === 'run' ? ingredients.filter(suitsRun) : ingredients,
  }
  const whole = scenario.operation === 'retirement' ? asRetirement(dice, scenario, isReplaced(fate)) : scenario
  // A node that is down, cordoned or crowded would leave the pods that fill the cluster without a place from the start.
  const mayBeFull = !['priorities', 'autoscaler', 'dead', 'cordoned'].some((name) => names.has(name))
  const full = mayBeFull && random() < (fault ? 0.3 : 0.6) ? [FULL_NODES] : []
  // A forced drain skips the trial, which is what the faults of the targets test.
  const force: Ingredient[] = driver === 'operator' && !fault && random() < 0.4 ? [{ name: 'force', forces: true }] : []
  const own = whole.ingredients.map((one) => (one.name === fault && random() < 0.5 ? delayed(one) : one))
  const isSlow = scenario.maxUnavailable > 1 && fate === 'returns' && random() < 0.6
  const slow: Ingredient[] = isSlow ? [{ name: 'slow-worker', slowWorker: between(2, 4) }] : []
  const shown = own.map((one) => (one.name === fault && random() < 0.35 ? hidden(one, fate, dice) : one))
  return { ...whole, ingredients: [...shown, ...full, ...force, ...slow] }
}

/** Returns the fault in a form that no pod behind a Service shows. Nothing changes for the GPUs and agents of a staying node. */
function hidden(fault: Ingredient, fate: Fate, { random }: ReturnType<typeof diceOf>): Ingredient {
  const { name, apps = [], closesNodes, breaksNodes } = fault
  const isChanged = fate !== 'removed'
  if (closesNodes && isChanged) return { ...fault, closesNodes: { ...closesNodes, by: 'Gpus' } }
  if (breaksNodes === undefined) return fault
  if (isChanged && random() < 0.5)
    return { name, apps: [...apps, { name: 'agent', kind: 'DaemonSet', replicas: 0 }], breaksAgent: 'agent' }
  const consumers = apps.map((app): App => ({ ...app, isUnserved: true }))
  return { name, apps: consumers, breaksNodes: { how: 'lateCrash', only: name } }
}

/** Returns the fault in the form that shows late: after a drain's last eviction, or near the end of a soak. */
const delayed = ({ closesNodes, degradesPods, ...fault }: Ingredient): Ingredient => ({
  ...fault,
  ...(closesNodes && { closesNodes: { ...closesNodes, isLate: true } }),
  ...(degradesPods && { degradesPods: { ...degradesPods, afterSeconds: 45 } }),
})

/** The scenarios that are one step simpler. */
export const simplerThan = (scenario: Scenario): Scenario[] => [
  ...(scenario.workers > MIN_WORKERS ? [{ ...scenario, workers: MIN_WORKERS }] : []),
  ...scenario.ingredients.map((_, at) => ({ ...scenario, ingredients: scenario.ingredients.toSpliced(at, 1) })),
  ...(scenario.repeats > 0 ? [{ ...scenario, repeats: scenario.repeats - 1 }] : []),
  ...(scenario.maxUnavailable > 1 ? [{ ...scenario, maxUnavailable: 1 }] : []),
]

export const appsOf = ({ ingredients }: Scenario): App[] => ingredients.flatMap(({ apps = [] }) => apps)

export const autoscales = ({ ingredients }: Scenario): boolean => ingredients.some((one) => one.autoscales)

export const forcesDrains = ({ ingredients }: Scenario): boolean => ingredients.some(({ forces }) => forces)

export const soakTimeOf = ({ ingredients }: Scenario): string | undefined =>
  ingredients.find(({ soakTime }) => soakTime)?.soakTime

/** Returns true if only Kobe or a fault of the targets can make the app's pods fail or go. */
export const isSteady = ({ flaps, brokenPod, trouble, later, turnsOver }: App): boolean =>
  !(flaps ?? brokenPod ?? trouble ?? later ?? turnsOver)

/** For tests of one ingredient. */
export const restartOf = (ingredient: Omit<Ingredient, 'name'>, more: Partial<Scenario> = {}): Scenario => ({
  ...{ seed: 1, workers: MIN_WORKERS, operation: 'restart', maxUnavailable: 1 },
  ...{ repeats: 0, mends: false, readsOwners: false },
  ingredients: [{ name: 'test', ...ingredient }],
  ...more,
})
