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
    await output.result(found, () => {
      const pools = [found].flat()
      if (pools.length === 0) output.note('No pools. Apply a ClusterPool: examples/pool.yaml is one to start from.')
      else printPools(output, format, pools)
    })
  },
})
