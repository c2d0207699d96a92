/**
 * The descriptions that `kubectl explain` shows for the fields that every object has. The generated schemas contain
 * none. The Kubernetes conformance suite matches the first words of the texts for `apiVersion`, `metadata` and
 * `creationTimestamp`, so keep those words.
 */

export const OBJECT_TEXTS = {
  apiVersion: 'APIVersion defines the group and the version of the schema that this object follows.',
  kind: 'The type of this object, in CamelCase. It cannot be changed.',
  metadata: "Standard object's metadata, such as the name and the labels.",
}

export const METADATA_TEXTS: Readonly<Record<string, string>> = {
  annotations: 'Keys and values that tools attach to the object. Selectors do not see them.',
  creationTimestamp: 'CreationTimestamp is a timestamp in UTC that the server sets when it first stores the object.',
  deletionGracePeriodSeconds: 'How long an object that is being deleted may take to end. The server sets it.',
  deletionTimestamp: 'When the object is due to go. The server sets it on a request to delete the object.',
  finalizers: 'Names of the work that must be done before the object goes. Each controller removes its own.',
  generateName: 'A prefix from which the server makes a name, if the object has none.',
  generation: 'A counter that the server raises when the desired state changes.',
  labels: 'Keys and values by which selectors find the object.',
  managedFields: 'Which client has set which fields. Server-side apply relies on it.',
  name: 'Unique among the objects of this kind in a namespace. It cannot be changed.',
  namespace: 'The namespace of the object. It is empty for cluster-scoped kinds, and cannot be changed.',
  ownerReferences: 'The objects that own this one. It is deleted once all of them are gone.',
  resourceVersion: 'Changes with every write. Send it back to refuse a write over a newer state, or to start a watch.',
  selfLink: 'No longer set.',
  uid: 'Tells this object from earlier and later ones of the same name. The server sets it.',
}
