/** Defines `kobe config list`, `current`, `use` and `view`, which show the targets (named endpoints) and select one. */
import { ignoreError } from '../../../client/errors.ts'
import { configFiles, findTarget, resolveTarget } from '../../../client/target.ts'
import { type CommandContext, defineCommand } from '../../define-command.ts'
import { readProjectConfig, readUserConfig, writeProjectConfig, writeUserConfig } from './config-store.ts'

export const listTargetsCommand = defineCommand({
  offline: true,
  examples: [['kobe config list', 'a star marks the current target']],
  async run(context) {
    const { output } = context
    await output.result(await visibleTargets(context), (targets) => {
      const rows = targets.map(({ name, endpoint, auth, file, current }) => [
        current ? '*' : ' ',
        name,
        endpoint,
        auth,
        file,
      ])
      if (rows.length === 0) output.hint('No targets. Add one with `kobe config set <name> --endpoint <url>`.')
      else output.table(['', 'TARGET', 'ENDPOINT', 'AUTH', 'FILE'], rows)
    })
  },
})

interface VisibleTarget {
  readonly name: string
  readonly endpoint: string
  readonly auth: string
  readonly file: string
  readonly current: boolean
}

async function visibleTargets({ env, cwd }: CommandContext): Promise<readonly VisibleTarget[]> {
  const current = await resolveTarget({}, env, cwd).catch(ignoreError())
  const seen = new Map<string, VisibleTarget>()
  for (const { path, targets } of await configFiles(env, cwd)) {
    for (const [name, { endpoint, auth, token }] of Object.entries(targets)) {
      const how = auth ?? (token === undefined ? 'none' : 'token')
      if (!seen.has(name)) seen.set(name, { name, endpoint, auth: how, file: path, current: name === current?.name })
    }
  }
  return [...seen.values()]
}

export const currentCommand = defineCommand({
  offline: true,
  details: 'Prints the endpoint instead if it does not come from a target, as with a local `kobe up`.',
  examples: [['kobe config current -o json', 'with the endpoint and where it comes from']],
  async run({ env, cwd, output }) {
    const { name, endpoint, source } = await resolveTarget({}, env, cwd)
    await output.result({ target: name, endpoint, source }, () => output.line(name ?? endpoint))
  },
})

export const useCommand = defineCommand({
  offline: true,
  details: 'The choice is saved in your user config by default.',
  examples: [
    ['kobe config use ci', 'make ci the default'],
    ['kobe config use ci --project', 'only for this directory and its subdirectories'],
  ],
  args: [{ name: 'target', description: 'name of a target', required: true, complete: 'target' }],
  options: [{ flags: '--project', description: "store the choice in the project's .kobe.toml" }],
  async run(context, input) {
    const name = input.args[0] ?? ''
    findTarget(await configFiles(context.env, context.cwd), name)
    const path =
      input.options.project === true
        ? await writeProjectConfig(context, { ...(await readProjectConfig(context)), currentTarget: name })
        : writeUserConfig(context, { ...readUserConfig(context), currentTarget: name })
    context.output.line(`${name} is in use (${path})`)
    const used = await resolveTarget({}, context.env, context.cwd)
    if (used.name !== name) context.output.note(`overridden here by ${used.endpoint} from ${used.source}`)
  },
})

export const viewCommand = defineCommand({
  offline: true,
  details: 'Prints each config file, with tokens replaced by `***`.',
  examples: [['kobe config view', 'both files']],
  async run({ env, cwd, output, format }) {
    const files = (await configFiles(env, cwd)).map(({ path, currentTarget, targets }) => ({
      path,
      ...(currentTarget === undefined ? {} : { current_target: currentTarget }),
      targets: Object.fromEntries(
        Object.entries(targets).map(([name, target]) => [
          name,
          'token' in target ? { ...target, token: '***' } : target,
        ]),
      ),
    }))
    await output.data(files, format === 'json' ? 'json' : 'yaml')
  },
})
