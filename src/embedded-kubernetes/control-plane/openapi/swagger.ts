import type { Schema } from '../schema/schema.ts'

/** The subset of an OpenAPI v2 document that this server needs. */
export interface Swagger {
  readonly swagger: '2.0'
  readonly info: { readonly title: string; readonly version: string }
  readonly paths: Readonly<Record<string, PathItem>>
  readonly definitions: Readonly<Record<string, Schema>>
}

/** The operations at one path, keyed by HTTP method, and the `parameters` that they share. */
export type PathItem = Readonly<Record<string, unknown>>
