import { defineCommand } from '../../define-command.ts'
import { pageLink } from './page-link.ts'

export const openCommand = defineCommand({
  details: [
    'For `kobe up` on this machine, the link logs you in. It works once, within 15 minutes. For any other endpoint, and after',
    '`kobe login` with an SSH key, the command prints the address of the page, which asks you to log in.',
    '',
    'The command starts no browser, because other users of the machine could read the link in its arguments.',
  ].join('\n'),
  examples: [['kobe open', 'print a link to the web page']],
  async run({ output, api, signal }) {
    const link = await pageLink(await api(), signal)
    await output.result(link, () => {
      output.line(link.url)
      if (link.logsIn) output.hint('The link logs you in once, within 15 minutes.')
      else output.hint('This address does not log you in. The page asks for a token, or offers single sign-on.')
    })
  },
})
