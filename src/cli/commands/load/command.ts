import { engineArchives } from '../../../backends/embedded/container-engine/save-image.ts'
import { plural } from '../../../base/plural.ts'
import { openImageArchive } from '../../../client/image-archive.ts'
import { defineCommand, listOption } from '../../define-command.ts'
import { boundLease, findLease } from '../../leases/find-lease.ts'
import { openLoader } from '../../leases/load-into-lease.ts'
import { usageError } from '../../user-error.ts'

export const loadCommand = defineCommand({
  details: [
    'Streams an archive from `docker save`, or in the OCI layout, to every node of the cluster. It may be compressed with gzip.',
    'The lease must be yours, and its cluster must come from `kobe up --containers` or from the backend k3s, 1.30 or later.',
    '',
    'A pod uses a loaded image unless its imagePullPolicy is Always, which is the default for the tag `latest`.',
  ].join('\n'),
  examples: [
    ['kobe load dev app.tar', 'into the lease named dev'],
    ['kobe load dev --image app:dev', 'from Docker or Podman'],
    ['kobe load dev -', 'from stdin, as in `docker save app:dev | kobe load dev -`'],
  ],
  args: [
    { name: 'lease', description: 'lease id, alias or pool', required: true, complete: 'lease' },
    { name: 'archive', description: 'image archive; `-`: stdin', required: false, complete: 'file' },
  ],
  options: [
    {
      flags: '--image <name>',
      description: 'an image of Docker or Podman, instead of an archive; may be repeated',
      repeatable: true,
    },
  ],
  async run(context, input) {
    const { output, signal } = context
    const [target, path] = input.args
    const names = listOption(input, 'image')
    if ((path === undefined) === (names.length === 0))
      throw usageError(
        'name either an archive or --image',
        'run `kobe load <lease> app.tar`, or `kobe load <lease> --image app:dev`',
      )
    if (path === '-' && process.stdin.isTTY) {
      throw usageError('stdin is a terminal', 'pipe an archive into the command, or name a file')
    }
    const id = await findLease(context, target)
    const { nodes, load } = await openLoader(context, await context.api(), {
      ...(await boundLease(context, id, 'load into')),
      id,
    })
    const archive = path === undefined ? undefined : await openImageArchive(path, context.cwd, signal)
    const images = await load(archive ? [archive] : await engineArchives(names, signal)).finally(archive?.close)
    await output.result({ leaseId: id, nodes, images }, () => {
      for (const image of images) output.line(`${image} loaded on ${plural(nodes.length, 'node')}`)
    })
    if (images.length === 0) output.note('No image changed: the nodes had them all.')
  },
})
