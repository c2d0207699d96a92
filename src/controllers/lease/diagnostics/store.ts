/** Where bundles are kept. */
export interface DiagnosticsStore {
  write(bundle: {
    readonly lease: string
    /** The `ownerKey` of the requester, without which the bundle is not found. */
    readonly owner: string
    readonly capturedAt: number
    readonly keptUntil: number
    readonly complete: boolean
    readonly json: string
  }): Promise<void>
}
