import { ignoreError } from '../../../client/errors.ts'
import { defineCommand } from '../../define-command.ts'
import { printPools } from '../../pools/pool-table.ts'

export const poolsCommand = defineCommand({
  examples: [
    ['kobe pools', 'list all pools'],
    ['kobe pools ci-small -o wide', 'one pool, with its limits and timeouts'],
  ],
  args: [{ name: 'pool', description: 'only this pool', required: false, complete: 'pool' }],
  async run({ output, format, call }, { args: [name] }) {
    const found = name === undefined ? await call('listPools', {}) : await call('getPool', { params: { name } })
    const pools = [found].flat()
    // The status only improves a hint, so its failure does not fail a list that has been read.
    const status = pools.length === 0 ? await call('getStatus', {}, { maxRetries: 0 }).catch(ignoreError()) : undefined
    await output.result(found, () => {
      if (pools.length === 0) output.note(whyNoPools(status?.auth.sessions[0]?.pools))
      else printPools(output, format, pools)
    })
  },
})

/** Explains an empty list. `allowed` are the patterns of the caller's rule, and only with `*` does the list show every pool. */
function whyNoPools(allowed: readonly string[] = ['*']): string {
  if (allowed.includes('*')) return 'No pools. Apply a ClusterPool: examples/pool.yaml is one to start from.'
  const rule = allowed.length === 0 ? 'lists no pools' : `allows only ${allowed.join(', ')}`
  return `No pools that you may use: your AccessPolicy rule ${rule}. Ask an administrator for access.`
}
