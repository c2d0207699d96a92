const UNDER_K8S_IO =
  'admissionregistration apiextensions apiregistration authentication authorization certificates coordination discovery events flowcontrol.apiserver internal.apiserver networking node rbac.authorization resource scheduling storage storagemigration'
const GROUPS: ReadonlySet<string> = new Set(UNDER_K8S_IO.split(' ').map((name) => `${name}.k8s.io`))

/**
 * Reports whether Kubernetes itself serves the API group. A group without a dot is always built in, because a CRD's
 * group must contain one.
 */
export const isBuiltinGroup = (group: string): boolean => !group.includes('.') || GROUPS.has(group)
