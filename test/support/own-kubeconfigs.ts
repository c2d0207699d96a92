/** A user's existing kubeconfig, in the various forms that people keep one in. */
import { parse } from 'yaml'

const BY_KUBECTL = `apiVersion: v1
clusters:
- cluster:
    server: https://prod.example.com
  name: prod
contexts:
- context:
    cluster: prod
    user: me
  name: prod
current-context: prod
kind: Config
users:
- name: me
  user:
    token: my-own-token
`

const BY_HAND = `# Zoë's clusters
---
apiVersion: v1
kind: Config
current-context: prod # the default

clusters:
    # Production
    -   name: prod
        cluster: &prod {server: 'https://prod.example.com', disable-compression: yes}
    -   name: copy
        cluster: *prod
    # Staging was here.

users:
  - name: me
    user:
      token: my-own-token   # expires in May
      # username: old

x-team: {owner: platform, code: 007}
contexts:
- {name: prod, context: {cluster: prod, user: me}}
# The end
`

export const OWN_KUBECONFIGS = {
  'by kubectl': Buffer.from(BY_KUBECTL),
  'by hand': Buffer.from(BY_HAND),
  'as JSON': Buffer.from(`${JSON.stringify(parse(BY_KUBECTL), null, 4)}\n`),
  'from Notepad': Buffer.from(`\ufeff${BY_HAND.replaceAll('\n', '\r\n')}`),
  'from PowerShell': Buffer.from(`\ufeff${BY_KUBECTL.replaceAll('\n', '\r\n')}`, 'utf16le'),
}
