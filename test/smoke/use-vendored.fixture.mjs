// Calls each package that the build bundles, against a server of its own. The argument is the `dist` folder.
import { once } from 'node:events'
import { createServer } from 'node:http'
import { pathToFileURL } from 'node:url'

const load = (path) => import(pathToFileURL(`${process.argv[2]}/${path}`).href)

const signedFor = []
const server = createServer((request, response) => {
  signedFor.push(/\/(\w+)\/aws4_request/.exec(request.headers.authorization)?.[1])
  request.resume().on('end', () => response.end('<Response></Response>'))
})
await once(server.listen(0, '127.0.0.1'), 'listening')
const aws = { region: 'eu-west-1', endpoint: `http://127.0.0.1:${server.address().port}` }
// The default credential chain finds these, and never asks a metadata service.
Object.assign(process.env, { AWS_ACCESS_KEY_ID: 'id', AWS_SECRET_ACCESS_KEY: 'key', AWS_EC2_METADATA_DISABLED: 'true' })
delete process.env.AWS_PROFILE

const { AutoScaling } = await load('vendor/aws-auto-scaling.js')
await new AutoScaling(aws).describeAutoScalingGroups({})
const { EC2 } = await load('vendor/aws-ec2.js')
await new EC2(aws).describeInstances({})
const { s3Storage } = await load('operator/diagnostics/s3.js')
await (await s3Storage({ ...aws, bucket: 'bundles', prefix: '' })).list()
server.close()
server.closeAllConnections()

const { pluginCredentials } = await load('kube/client/plugin-credentials.js')
async function authorizationOf(user) {
  const text = JSON.stringify({
    'current-context': 'a',
    contexts: [{ name: 'a', context: { cluster: 'a', user: 'a' } }],
    clusters: [{ name: 'a', cluster: { server: 'https://127.0.0.1' } }],
    users: [{ name: 'a', user }],
  })
  return (await pluginCredentials({ text }).credentials()).headers.authorization
}
const exec = await authorizationOf({ exec: { command: 'echo', args: ['{"status":{"token":"from-plugin"}}'] } })
const idToken = `e30.${Buffer.from('{"exp":99999999999}').toString('base64url')}.c2ln`
const oidc = await authorizationOf({ 'auth-provider': { name: 'oidc', config: { 'id-token': idToken } } })

process.stdout.write(JSON.stringify({ signedFor, exec, oidc: oidc === `Bearer ${idToken}` }))
