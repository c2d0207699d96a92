import { name, object, optional } from '../field.ts'

/** A reference whose UID may not be known yet. */
export const objectRef = (description: string) =>
  object(description, {
    name: name('Name of the object.'),
    uid: optional(name('UID of the object; distinguishes it from a recreated one with the same name.')),
  })

/** A reference to exactly one object. */
export const exactRef = (description: string) =>
  object(description, { name: name('Name of the object.'), uid: name('UID of the object.') })
