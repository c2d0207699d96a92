/**
 * The `node:http` module, loaded without `import`. An `import` reads every export, and the lazy `WebSocket` getter
 * would then load all of undici into each server process. Import only types from `node:http`.
 */
export const nodeHttp = process.getBuiltinModule('node:http')
