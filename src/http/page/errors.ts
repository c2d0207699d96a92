import { define } from '../server/errors.ts'

export const PAGE_ERRORS = {
  login_links_unavailable: define(
    404,
    'There are no login links here',
    'Only the loopback listener of `kobe up` has login links, and only for a bearer token. Log in with the token.',
  ),
  login_link_invalid: define(
    410,
    'This link was used already or has expired',
    'A login link works once, within 15 minutes, and not after a restart. `kobe open` prints a new one.',
  ),
}
