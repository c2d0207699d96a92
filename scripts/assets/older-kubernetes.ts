/** The tested versions of Kubernetes that the node image lacks, as a folder for KOBE_KUBERNETES_MIRROR. */
import { existsSync, mkdtempDisposableSync } from 'node:fs'
import { join } from 'node:path'
import { addToMirror } from '../node-image/build-inputs.ts'
import { sharedCache } from './cache.ts'
import { ensureConda, moveOnce } from './conda.ts'

/** The digests of the packages `kubernetes-server` and `kubernetes-node`. */
const DIGESTS = {
  '1.29.4': {
    server: '5faca8d0481bde579f00d1fda0b4a97e0b33f36526a9ea1188a75a0fbfe381d3',
    node: '1b2c35e8f021cb8aa0f98c54456645bb42dd646ad32a060bf58ab0fb7942db6b',
  },
  '1.30.3': {
    server: 'f56586392571c56af013cdf364167ae8dc7d7ab93acc06bab90d5133f62a60f6',
    node: 'f68ae0e802d5db2bdbdb46b512a7b64fcf3eac339c10330ce77e48ec2581595e',
  },
  '1.31.4': {
    server: 'ff4ff75dcfa1b8642d89129c31eca5b10898364553d1e4a8815766a5e8a636f8',
    node: '9e274292d2ea18eafc4901e1343a4efd36bb8ed441d2cdd24498a3ec4d421006',
  },
  '1.32.3': {
    server: '2eef4c59ad4505b7b42c3e5aff72bb62fffa1d1c58f8ed8c90a339ff5f58cf6d',
    node: '063ee1d817ee574d52bc037651c96b7dcb7c832fc228fb705bc52a88fec86786',
  },
  '1.33.4': {
    server: 'a961963d4f91b4763933e3ca79fe67572a9a3a3826b1dfea4e159d0aca2f4cb9',
    node: '9b18045f00f969cfd1691a7744bdd536e531c80b01178b73fadfc3fc181cb8aa',
  },
}

export const olderKubernetesMirror = (): string => sharedCache(`mirror-${Object.keys(DIGESTS).join('-')}`)

/** Returns the reason if this machine cannot get them. */
export function ensureOlderKubernetes(): unknown {
  if (existsSync(olderKubernetesMirror())) return undefined
  using work = mkdtempDisposableSync(`${olderKubernetesMirror()}-`)
  const mirror = join(work.path, 'mirror')
  for (const [version, digests] of Object.entries(DIGESTS)) {
    const packages = Object.entries(digests).map(
      ([part, digest]) => `kubernetes-${part}[version='==${version}',sha256=${digest}]`,
    )
    const prefix = ensureConda({ title: `Kubernetes ${version}`, dir: sharedCache(`kubernetes-${version}`), packages })
    if (typeof prefix !== 'string') return prefix
    addToMirror(mirror, prefix, `v${version}`)
  }
  return moveOnce(mirror, olderKubernetesMirror())
}
