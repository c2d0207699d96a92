/** Where bundles are kept. */
export interface DiagnosticsStore {
  write(bundle: {
    readonly lease: string
    /** The `ownerKey` of the requester, who alone may read the bundle. */
    readonly owner: string
    readonly capturedAt: number
    readonly keptUntil: number
    readonly complete: boolean
    readonly json: string
  }): Promise<void>
}
