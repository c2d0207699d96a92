/** The storage for the diagnostics bundles of leases. */
export interface DiagnosticsStore {
  write(bundle: {
    readonly lease: string
    /** The `ownerKey` of the lease's requester. A reader needs the same key to find the bundle. */
    readonly owner: string
    readonly capturedAt: number
    readonly keptUntil: number
    readonly complete: boolean
    readonly json: string
  }): Promise<void>
}
