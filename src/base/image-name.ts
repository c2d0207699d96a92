/** Returns the fully qualified name under which a kubelet looks for an image, such as `docker.io/library/app:dev` for `app:dev`. */
export function fullName(name: string): string {
  const [first = '', ...rest] = name.split('/')
  const hasHost = rest.length > 0 && (/[.:]/.test(first) || first === 'localhost')
  const host = hasHost ? first.replace(/^index\.docker\.io$/, 'docker.io') : 'docker.io'
  const path = hasHost ? rest.join('/') : name
  const library = host === 'docker.io' && !path.includes('/') ? 'library/' : ''
  return `${host}/${library}${path}${/[:@]/.test(path) ? '' : ':latest'}`
}
