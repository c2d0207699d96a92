/** Validates the versions of a CRD: their names, the storage version, and the settings of each. */
import { childPath, indexPath, invalidError, requiredError } from '../schema/field-error.ts'
import { type JsonObject, own } from '../schema/json.ts'
import type { FieldError } from '../schema/schema.ts'
import { isShared, objectAt, objectsAt, schemaOf, textAt } from './crd-spec.ts'
import { labelProblems } from './validate-names.ts'
import { checkSchema } from './validate-schema.ts'
import { checkSelectableFields } from './validate-selectable-fields.ts'

const TYPES = ['boolean', 'date', 'integer', 'number', 'string']
const FORMATS = ['byte', 'date', 'date-time', 'double', 'float', 'int32', 'int64', 'password']

interface ScalePath {
  readonly field: string
  readonly required: boolean
  readonly roots: readonly string[]
  readonly detail: string
}

const SCALE_PATHS: readonly ScalePath[] = [
  { field: 'specReplicasPath', required: true, roots: ['.spec.'], detail: 'should be a json path under .spec' },
  { field: 'statusReplicasPath', required: true, roots: ['.status.'], detail: 'should be a json path under .status' },
  {
    field: 'labelSelectorPath',
    required: false,
    roots: ['.spec.', '.status.'],
    detail: 'should be a json path under either .spec or .status',
  },
]

export interface Versions {
  readonly all: readonly JsonObject[]
  /** Reports whether an update leaves the schema of a version unchanged. */
  readonly hasKeptSchema: (version: JsonObject | undefined) => boolean
}

export function checkVersions(context: Versions): FieldError[] {
  const { all: versions } = context
  const separate = PARTS.filter(({ field }) => !isShared(versions, field))
  const perVersion = versions.flatMap((version, index) => {
    const path = indexPath('spec.versions', index)
    return [
      ...checkVersionName(version, path),
      ...checkDeprecation(version, path),
      ...separate.flatMap((part) => part.check([version], childPath(path, part.field), context)),
    ]
  })
  return [...checkSchemaPresence(versions), ...perVersion, ...checkStorage(versions)]
}

/** Validates the settings that are identical in all versions, such as the schema, and reports each error once, directly below `spec`. */
export function checkSharedParts(context: Versions): FieldError[] {
  const { all: versions } = context
  const shared = PARTS.filter(({ field }) => isShared(versions, field))
  return shared.flatMap((part) => part.check(versions, childPath('spec', part.sharedAs), context))
}

interface Part {
  readonly field: string
  /** The name below `spec` under which errors are reported if the field is identical in all versions. */
  readonly sharedAs: string
  /** Validates this field. It needs to check only the first of `versions`, because the field is identical in all of them. */
  readonly check: (versions: readonly JsonObject[], path: string, context: Versions) => FieldError[]
}

const PARTS: readonly Part[] = [
  { field: 'schema', sharedAs: 'validation', check: checkVersionSchema },
  {
    field: 'subresources',
    sharedAs: 'subresources',
    check: ([version], path) => checkScale(objectAt(version, 'subresources'), path),
  },
  {
    field: 'additionalPrinterColumns',
    sharedAs: 'additionalPrinterColumns',
    check: ([version], path) =>
      objectsAt(version, 'additionalPrinterColumns').flatMap((column, index) =>
        checkColumn(column, indexPath(path, index)),
      ),
  },
  {
    field: 'selectableFields',
    sharedAs: 'selectableFields',
    check: checkVersionSelectableFields,
  },
]

function checkVersionSchema(versions: readonly JsonObject[], path: string, context: Versions): FieldError[] {
  const schema = schemaOf(versions[0] ?? {})
  if (schema === undefined) return []
  const hasStatus = versions.some((version) => objectAt(objectAt(version, 'subresources'), 'status') !== undefined)
  const isKept = context.hasKeptSchema(versions[0])
  return checkSchema(schema, childPath(path, 'openAPIV3Schema'), { hasStatus, isKept })
}

function checkVersionSelectableFields([version]: readonly JsonObject[], path: string, { all }: Versions): FieldError[] {
  const fields = objectsAt(version, 'selectableFields').map((field) => textAt(field, 'jsonPath'))
  const areAlike = isShared(all, 'selectableFields') === isShared(all, 'schema')
  return checkSelectableFields(fields, areAlike ? schemaOf(version ?? {}) : undefined, path)
}

/** Checks that every version has a schema, without which its objects could be neither pruned nor validated. */
function checkSchemaPresence(versions: readonly JsonObject[]): FieldError[] {
  return versions.flatMap((version, index) =>
    schemaOf(version) === undefined
      ? [requiredError(`${indexPath('spec.versions', index)}.schema.openAPIV3Schema`)]
      : [],
  )
}

function checkVersionName(version: JsonObject, path: string): FieldError[] {
  const name = textAt(version, 'name')
  const problems = labelProblems(name)
  return problems.length === 0 ? [] : [invalidError(childPath(path, 'name'), name, problems.join(','))]
}

function checkDeprecation(version: JsonObject, path: string): FieldError[] {
  const warning = own(version, 'deprecationWarning')
  if (typeof warning !== 'string') return []
  const field = childPath(path, 'deprecationWarning')
  return deprecationProblems(version, warning).map((problem) => invalidError(field, warning, problem))
}

function deprecationProblems(version: JsonObject, warning: string): string[] {
  if (own(version, 'deprecated') !== true) return ['can only be set for deprecated versions']
  const problems: string[] = []
  if (Buffer.byteLength(warning) > 256) problems.push('must be <= 256 characters long')
  if (warning === '') problems.push('must not be an empty string')
  const unprintable = /[^\P{C}]|[^\P{Z} ]/u.exec(warning)
  if (unprintable !== null) {
    const index = Buffer.byteLength(warning.slice(0, unprintable.index))
    problems.push(`must only contain printable UTF-8 characters; non-printable character found at index ${index}`)
  }
  return problems
}

/**
 * Returns an error for `spec.versions` that prints the versions as kube-apiserver does, in its internal Go form. That
 * form has null for the settings that all versions share; here those four settings are always null.
 */
function versionsError(versions: readonly JsonObject[], detail: string): FieldError {
  const shown = versions.map((version) => ({
    Name: textAt(version, 'name'),
    Served: own(version, 'served') === true,
    Storage: own(version, 'storage') === true,
    Deprecated: own(version, 'deprecated') === true,
    DeprecationWarning: own(version, 'deprecationWarning') ?? null,
    Schema: null,
    Subresources: null,
    AdditionalPrinterColumns: null,
    SelectableFields: null,
  }))
  const message = `Invalid value: ${JSON.stringify(shown)}: ${detail}`
  return { reason: 'FieldValueInvalid', field: 'spec.versions', message }
}

function checkStorage(versions: readonly JsonObject[]): FieldError[] {
  const names = versions.map((version) => textAt(version, 'name'))
  const stored = versions.filter((version) => own(version, 'storage') === true)
  const errors: FieldError[] = []
  if (new Set(names).size < names.length) {
    errors.push(versionsError(versions, 'must contain unique version names'))
  }
  if (stored.length !== 1) {
    errors.push(versionsError(versions, 'must have exactly one version marked as storage version'))
  }
  return [...errors, ...checkFirstName(names[0])]
}

/** Validates the first version's name again under `spec.version`, the legacy field in which kube-apiserver also keeps it. */
function checkFirstName(name: string | undefined): FieldError[] {
  const problems = name === undefined || name === '' ? [] : labelProblems(name)
  return problems.length === 0 ? [] : [invalidError('spec.version', name, problems.join(','))]
}

/** Validates the paths at which a CRD's `/scale` subresource finds the replica counts and the selector. */
function checkScale(subresources: JsonObject | undefined, path: string): FieldError[] {
  const scale = objectAt(subresources, 'scale')
  if (scale === undefined) return []
  return SCALE_PATHS.flatMap(({ field, required, roots, detail }) => {
    const value = textAt(scale, field)
    const at = childPath(path, `scale.${field}`)
    if (value === '') return required ? [requiredError(at)] : []
    const malformed = checkSimplePath(value, at)
    if (malformed.length > 0) return malformed
    return roots.some((root) => value.startsWith(root)) ? [] : [invalidError(at, value, detail)]
  })
}

/** Validates the additional printer columns of a CRD. */
function checkColumn(column: JsonObject, path: string): FieldError[] {
  return [
    ...(textAt(column, 'name') === '' ? [requiredError(childPath(path, 'name'))] : []),
    ...checkType(textAt(column, 'type'), childPath(path, 'type')),
    ...checkFormat(textAt(column, 'format'), childPath(path, 'format')),
    ...checkJsonPath(textAt(column, 'jsonPath'), childPath(path, 'JSONPath')),
  ]
}

function checkType(type: string, field: string): FieldError[] {
  const detail = `must be one of ${TYPES.join(',')}`
  if (type === '') return [requiredError(field, detail)]
  return TYPES.includes(type) ? [] : [invalidError(field, type, detail)]
}

function checkFormat(format: string, field: string): FieldError[] {
  if (format === '' || FORMATS.includes(format)) return []
  return [invalidError(field, format, `must be one of ${FORMATS.join(',')}`)]
}

function checkJsonPath(path: string, field: string): FieldError[] {
  return path === '' ? [requiredError(field)] : checkSimplePath(path, field)
}

/** Checks that a JSONPath begins with a dot. */
function checkSimplePath(path: string, field: string): FieldError[] {
  return path.startsWith('.') ? [] : [invalidError(field, path, 'must be a simple json path starting with .')]
}
