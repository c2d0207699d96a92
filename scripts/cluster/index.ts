/** `npm run cluster -- up 3`: a real Kubernetes cluster on this machine, by hand. */

import { existsSync } from 'node:fs'
import { parseArgs } from 'node:util'
import { PACKAGED_KUBERNETES, useKubernetes } from '../assets/kubernetes.ts'
import { clusterDir, endCluster, kubeconfigOf, startCluster, startNode, statusOf, stopNode } from './clusters.ts'

const HELP = `A real Kubernetes cluster whose nodes run containers, on this Linux machine. Needs root.

  npm run cluster -- up [NODES]    start it with so many nodes (1 to 9, default 1)
  npm run cluster -- stop NODE     end all that runs on a node at once, like a power cut: node1, node2, ...
  npm run cluster -- start NODE    boot it again, with a new boot ID; also one that is new
  npm run cluster -- status        its nodes
  npm run cluster -- kubeconfig    the path of its kubeconfig
  npm run cluster -- down          end it; stop first what talks to pods or nodes by their addresses

  --image FILE    with up: an archive as \`docker save\` writes it; every node has its images. May be given more than once.
                  There is no registry: pods use these, or busybox:1.35.
  --kubernetes VERSION
                  with up: another version than ${PACKAGED_KUBERNETES}, such as 1.38. The first use builds it, in about 20 minutes of CPU.
  --name NAME     another cluster than \`main\`, beside it`

class UsageError extends Error {}

const { values, positionals } = parse()
const name = values.name ?? 'main'

const COMMANDS: Readonly<Record<string, (argument: string | undefined) => Promise<string>>> = {
  async up(nodes = '1') {
    if (!/^[1-9]$/.test(nodes)) throw new UsageError(`up ${nodes}: say how many nodes, 1 to 9`)
    const images = values.image ?? []
    for (const image of images) if (!existsSync(image)) throw new UsageError(`--image ${image}: there is no such file`)
    if (values.kubernetes !== undefined) useKubernetes(values.kubernetes)
    await startCluster({ name, nodes: Number(nodes), images })
    return `The cluster is ready:\n\n  export KUBECONFIG=${kubeconfigOf(name)}\n  kubectl get nodes`
  },
  stop: async (node) => `${await stopNode(name, nodeOf('stop', node))}${node} is off`,
  start: async (node) => `${await startNode(name, nodeOf('start', node))}${node} boots`,
  async status() {
    needsCluster()
    return await statusOf(name)
  },
  async kubeconfig() {
    needsCluster()
    return kubeconfigOf(name)
  },
  async down() {
    await endCluster(name)
    return 'The cluster is gone'
  },
}

process.exitCode = await main()

async function main(): Promise<number> {
  if (values.help || positionals.length === 0) {
    console.log(HELP)
    return values.help ? 0 : 2
  }
  try {
    console.log(await answer(positionals))
    return 0
  } catch (error) {
    return report(error)
  }
}

function answer([verb = '', argument, ...more]: readonly string[]): Promise<string> {
  const run = COMMANDS[verb]
  if (run === undefined || more.length > 0) throw new UsageError(`${positionals.join(' ')}: no such command`)
  return run(argument)
}

function report(error: unknown): number {
  console.error(error instanceof Error ? error.message : error)
  if (!(error instanceof UsageError)) return 1
  console.error('\n`npm run cluster -- --help` tells what there is.')
  return 2
}

function nodeOf(verb: string, node: string | undefined): string {
  if (node === undefined || !/^node[1-9]$/.test(node)) throw new UsageError(`${verb} which node? node1, node2, ...`)
  needsCluster()
  return node
}

function needsCluster(): void {
  if (!existsSync(clusterDir(name))) throw new Error('There is no cluster: `npm run cluster -- up` starts one')
}

function parse() {
  const options = {
    help: { type: 'boolean', short: 'h' },
    image: { type: 'string', multiple: true },
    kubernetes: { type: 'string' },
    name: { type: 'string' },
  } as const
  try {
    return parseArgs({ options, allowPositionals: true })
  } catch (error) {
    console.error(`${error instanceof Error ? error.message : error}\n\n${HELP}`)
    process.exit(2)
  }
}
