/**
 * A set of fields of an object, stored as a tree of path elements. If a node's `member` is true, the field or list item
 * at its path is in the set. Other nodes only lead to the members below them. Sets are immutable.
 */
import { compareElements, type PathElement } from './path-element.ts'

export interface FieldSet {
  readonly member: boolean
  readonly children: ReadonlyMap<PathElement, FieldSet> | undefined
}

export const NO_FIELDS: FieldSet = { member: false, children: undefined }
/** A node that is in the set and has no children. */
export const LEAF: FieldSet = { member: true, children: undefined }

type Children = ReadonlyMap<PathElement, FieldSet>
const NONE: Children = new Map()

export function isEmptySet(set: FieldSet): boolean {
  return !set.member && (set.children === undefined || set.children.size === 0)
}

/** Returns the union. A non-empty `left` is returned as it is if `right` adds nothing. */
export function unionOf(left: FieldSet, right: FieldSet): FieldSet {
  if (isEmptySet(left)) return right
  const children = uniteChildren(left.children ?? NONE, right.children ?? NONE)
  if (children === undefined && (left.member || !right.member)) return left
  return node(left.member || right.member, children ?? left.children)
}

/** Returns the union of two nodes' children, or undefined if `right` adds nothing to `left`. */
function uniteChildren(left: Children, right: Children): Children | undefined {
  let children: Map<PathElement, FieldSet> | undefined
  for (const [element, child] of right) {
    const known = left.get(element)
    const united = known === undefined ? child : unionOf(known, child)
    if (united === known) continue
    children ??= new Map(left)
    children.set(element, united)
  }
  return children
}

export function intersectionOf(left: FieldSet, right: FieldSet): FieldSet {
  if (isApart(left, right)) return NO_FIELDS
  return node(left.member && right.member, filterChildren(left, right, intersectionWith))
}

const intersectionWith = (child: FieldSet, other: FieldSet | undefined): FieldSet =>
  other === undefined ? NO_FIELDS : intersectionOf(child, other)

/** Returns the fields of `left` that are not in `right`. Removing a field keeps the fields below it. */
export function differenceOf(left: FieldSet, right: FieldSet): FieldSet {
  if (isApart(left, right)) return left
  return node(left.member && !right.member, filterChildren(left, right, differenceWith))
}

const differenceWith = (child: FieldSet, other: FieldSet | undefined): FieldSet =>
  other === undefined ? child : differenceOf(child, other)

/** Returns `left` without the fields of `right` and everything below them. */
export function withoutBranches(left: FieldSet, right: FieldSet): FieldSet {
  if (isApart(left, right)) return left
  return node(left.member && !right.member, filterChildren(left, right, branchWithout))
}

function branchWithout(child: FieldSet, other: FieldSet | undefined): FieldSet {
  if (other === undefined) return child
  return other.member ? NO_FIELDS : withoutBranches(child, other)
}

/**
 * Returns true if the top level alone shows that two sets are disjoint. This is the usual case, and it saves the caller
 * from building a new set.
 */
function isApart(left: FieldSet, right: FieldSet): boolean {
  if (left.member && right.member) return false
  if (left.children === undefined || right.children === undefined) return true
  for (const element of right.children.keys()) if (left.children.has(element)) return false
  return true
}

type Combine = (child: FieldSet, other: FieldSet | undefined) => FieldSet

function filterChildren(left: FieldSet, right: FieldSet, combine: Combine): Children | undefined {
  if (left.children === undefined) return undefined
  const children = new Map<PathElement, FieldSet>()
  for (const [element, child] of left.children) {
    const kept = combine(child, right.children?.get(element))
    if (!isEmptySet(kept)) children.set(element, kept)
  }
  return children
}

function node(member: boolean, children: Children | undefined): FieldSet {
  if (children !== undefined && children.size > 0) return { member, children }
  return member ? LEAF : NO_FIELDS
}

export function hasPath(set: FieldSet, path: readonly PathElement[]): boolean {
  let at: FieldSet | undefined = set
  for (const element of path) at = at?.children?.get(element)
  return at?.member === true
}

/**
 * Returns the path of every member of the set. A node's direct children come first, in sorted order, followed by the
 * members below them.
 */
export function pathsOf(set: FieldSet, prefix: readonly PathElement[] = []): PathElement[][] {
  const children = sortedElements(set).map((element) => [element, set.children?.get(element) ?? NO_FIELDS] as const)
  const here = children.filter(([, child]) => child.member).map(([element]) => [...prefix, element])
  return [...here, ...children.flatMap(([element, child]) => pathsOf(child, [...prefix, element]))]
}

export function sortedElements({ children = NONE }: FieldSet): PathElement[] {
  const elements = [...children.keys()]
  if (elements.length < 2) return elements
  return elements.every((element) => element.startsWith('f:')) ? elements.sort() : elements.sort(compareElements)
}

interface MutableNode {
  member: boolean
  children: Map<PathElement, FieldSet> | undefined
}

/** Builds a FieldSet by adding one path at a time. */
export class FieldSetBuilder {
  readonly #root: MutableNode = { member: false, children: undefined }
  /**
   * The nodes that this builder created and may therefore change. All other nodes are shared with other sets, and are
   * copied before a change.
   */
  readonly #own = new Set<FieldSet>([this.#root])

  get set(): FieldSet {
    return this.#root
  }

  get isEmpty(): boolean {
    return this.#root.children === undefined
  }

  /** Adds the field at `path`, or everything in `branch` there. The whole object, at the empty path, is never a member. */
  add(path: readonly PathElement[], branch: FieldSet = LEAF): void {
    const last = path.at(-1)
    if (last === undefined) return
    let at = this.#root
    for (const element of path.slice(0, -1)) at = this.#descend(at, element)
    at.children ??= new Map()
    const known = at.children.get(last)
    at.children.set(last, known === undefined ? branch : unionOf(known, branch))
  }

  #descend(parent: MutableNode, element: PathElement): MutableNode {
    parent.children ??= new Map()
    const known = parent.children.get(element)
    if (known !== undefined && this.#own.has(known)) return known as MutableNode
    const children = known?.children === undefined ? undefined : new Map(known.children)
    const made: MutableNode = { member: known?.member ?? false, children }
    this.#own.add(made)
    parent.children.set(element, made)
    return made
  }
}

/** Builds a set from a list of paths, for example `fieldSetOf([['f:spec'], ['f:metadata', 'f:name']])`. */
export function fieldSetOf(paths: ReadonlyArray<readonly PathElement[]>): FieldSet {
  const builder = new FieldSetBuilder()
  for (const path of paths) builder.add(path)
  return builder.set
}
