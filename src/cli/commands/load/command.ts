import { engineArchives } from '../../../backends/embedded/container-engine/save-image.ts'
import { plural } from '../../../base/plural.ts'
import { type ImageArchive, openImageArchive } from '../../../client/image-archive.ts'
import { defineCommand, listOption } from '../../define-command.ts'
import { boundLease, findLease } from '../../leases/find-lease.ts'
import { openLoader } from '../../leases/load-into-lease.ts'
import { usageError } from '../../user-error.ts'

export const loadCommand = defineCommand({
  details: [
    'Streams archives from `docker save`, or in the OCI layout, to every node of the cluster. Each may be compressed with gzip.',
    'Pass several archives as several arguments: one that has data after its end, as `cat` would make it, is refused.',
    'The lease must be yours, and its cluster must come from `kobe up --containers` or be a k3s cluster with Kubernetes 1.30 or later.',
    '',
    'A pod uses a loaded image unless its imagePullPolicy is Always, which is the default for the tag `latest`.',
  ].join('\n'),
  examples: [
    ['kobe load dev app.tar', 'into the lease named dev'],
    ['kobe load dev app.tar db.tar.gz', 'several archives, in this order'],
    ['kobe load dev --image app:dev', 'from Docker or Podman'],
    ['kobe load dev -', 'from stdin, as in `docker save app:dev | kobe load dev -`'],
  ],
  args: [
    { name: 'lease', description: 'lease id, alias or pool', required: true, complete: 'lease' },
    { name: 'archive', description: 'image archive; `-`: stdin', required: false, repeatable: true, complete: 'file' },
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
    const [target] = input.args
    const paths = input.rest
    const names = listOption(input, 'image')
    if ((paths.length === 0) === (names.length === 0))
      throw usageError(
        'name either an archive or --image',
        'run `kobe load <lease> app.tar`, or `kobe load <lease> --image app:dev`',
      )
    if (paths.indexOf('-') !== paths.lastIndexOf('-')) throw usageError('stdin can be read only once', 'pass `-` once')
    if (paths.includes('-') && process.stdin.isTTY) {
      throw usageError('stdin is a terminal', 'pipe an archive into the command, or name a file')
    }
    const id = await findLease(context, target)
    const { nodes, load } = await openLoader(context, await context.api(), {
      ...(await boundLease(context, id, 'load into')),
      id,
    })
    const archives: ImageArchive[] = []
    let images: string[]
    try {
      // All are opened first, so that a wrong file among them is refused before anything is loaded.
      for (const path of paths) archives.push(await openImageArchive(path, context.cwd, signal))
      images = await load(archives.length > 0 ? archives : await engineArchives(names, signal))
    } finally {
      for (const archive of archives) archive.close()
    }
    await output.result({ leaseId: id, nodes, images }, () => {
      for (const image of images) output.line(`${image} loaded on ${plural(nodes.length, 'node')}`)
    })
    if (images.length === 0) output.note('No image changed: the nodes had them all.')
  },
})
