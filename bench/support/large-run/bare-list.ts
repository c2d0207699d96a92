/** The reference of `large-run`: it only fetches and parses the nodes and pods of the cluster in KUBECONFIG, in pages. */
import { NODES } from '../../../src/api/builtin/node.ts'
import { PODS } from '../../../src/api/builtin/pod.ts'
import { processEnv } from '../../../src/config.ts'
import { createKubeClient } from '../../../src/kube/client/kube-client.ts'
import { listInPages } from '../../../src/kube/list-in-pages.ts'

const client = createKubeClient({ kubeconfigPath: processEnv()['KUBECONFIG'] ?? '' })
await Promise.all([listInPages(client, NODES, () => undefined), listInPages(client, PODS, () => undefined)])
client.close()
