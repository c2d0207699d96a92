import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { providerContract } from '../../../contract/provider-contract.ts'
import type { TestVm } from '../../../support/fakes/cloudstack-server/cloud.ts'
import { createGuests, sshKey } from '../../../support/fakes/cloudstack-server/guests.ts'
import { startFixture } from '../../../support/fakes/cloudstack-server/provider-fixture.ts'

providerContract('cloudstack', async () => {
  const cleanup = new AsyncDisposableStack()
  const { cloud, client, open, secret, targetOf, newMachines } = await startFixture(cleanup)
  const guests = await createGuests(cleanup)
  const port = await guests.startProbeStub(() => [cloud.clusters.at(-1)!.vms.at(-1)!.name])
  const hostKey = sshKey()
  cloud.power = async (vm) => {
    if (vm.name === 'c1' && vm.sshPort === undefined) await guests.startSsh(vm, hostKey)
  }
  const settings = {
    newMachines,
    etcdSecretRef: await secret(guests.etcdSecret),
    etcdPort: port,
    apiServerPort: port,
    ssh: {
      secretRef: await secret({ 'ssh-privatekey': guests.userKey.pem, known_hosts: `c1 ${hostKey.line}` }),
      upgradeCommand: ['sh', '-c', 'printf %s "$1" >"$0-version"'],
    },
  }
  const nodeOf = ({ id, name }: TestVm) => {
    const file = join(guests.dir, id, 'node-version')
    const kubeletVersion = existsSync(file) ? readFileSync(file, 'utf8') : 'v1.36.0'
    return { metadata: { name, uid: id }, status: { nodeInfo: { kubeletVersion } } }
  }
  return {
    open,
    async cluster(name) {
      cloud.full.clear()
      const cluster = cloud.addCluster(name, 'ExternalManaged')
      const api = { client, nodes: { list: () => cluster.vms.map(nodeOf) }, pods: { list: () => [] } }
      return { ...targetOf(cluster, settings), api }
    },
    async full(_cluster, offering, isFull) {
      cloud.full[isFull ? 'add' : 'delete'](offering)
    },
    async throttle(_cluster, isThrottled) {
      cloud.throttled = isThrottled
    },
    close: () => cleanup.disposeAsync(),
  }
}, ['restart', 'replace', 'upgrade'])
