/** Calculates with the IPv4 ranges of an `ipBlock`. An IPv6 range contains nothing, because the nodes have only IPv4. */
import type { IPBlock } from '../../api/builtin/generated/types.ts'

interface Range {
  readonly first: number
  readonly bits: number
}

const sizeOf = (bits: number): number => 2 ** (32 - bits)

function parseRange(text: string): Range[] {
  const [, address, bits = '32'] = /^(\d+(?:\.\d+){3})(?:\/(3[0-2]|[12]?\d))?$/.exec(text) ?? []
  if (address === undefined) return []
  const value = address.split('.').reduce((sum, part) => sum * 256 + Number(part), 0)
  return [{ first: value - (value % sizeOf(Number(bits))), bits: Number(bits) }]
}

const formatRange = ({ first, bits }: Range): string =>
  `${[24, 16, 8, 0].map((shift) => (first >>> shift) & 255).join('.')}/${bits}`

const contains = (outer: Range, inner: Range): boolean =>
  outer.bits <= inner.bits && inner.first >= outer.first && inner.first < outer.first + sizeOf(outer.bits)

function subtract(range: Range, holes: readonly Range[]): Range[] {
  if (holes.some((hole) => contains(hole, range))) return []
  const inside = holes.filter((hole) => contains(range, hole))
  if (inside.length === 0) return [range]
  const bits = range.bits + 1
  return [range.first, range.first + sizeOf(bits)].flatMap((first) => subtract({ first, bits }, inside))
}

const partsOf = ({ cidr, except = [] }: IPBlock): Range[] =>
  parseRange(cidr).flatMap((range) => subtract(range, except.flatMap(parseRange)))

/** Returns the CIDR ranges that are left of a block without its exceptions. */
export const rangesOf = (block: IPBlock): string[] => partsOf(block).map(formatRange)

export const blockHas = (block: IPBlock, address: string): boolean =>
  parseRange(address).some((one) => partsOf(block).some((part) => contains(part, one)))
