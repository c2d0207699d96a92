/** Fastify compiles every response schema for every app, which is most of the cost of an HTTP test. These apps share the results. */
import Fastify, { type FastifyInstance, type FastifySerializerCompiler } from 'fastify'

type Compiler = FastifySerializerCompiler<unknown>

const serializers = new Map<string, ReturnType<Compiler>>()
let compiler: Promise<Compiler> | undefined

/** Fastify exposes its default compiler only on an app that is ready and has a response schema. */
async function defaultCompiler(sharedSchemas: readonly unknown[]): Promise<Compiler> {
  const app = Fastify()
  for (const schema of sharedSchemas) app.addSchema(schema)
  app.get('/', { schema: { response: { 200: { type: 'string' } } } }, () => '')
  await app.ready()
  return app.serializerCompiler!
}

/** Call it before the app is ready. */
export async function reuseSerializers(app: FastifyInstance): Promise<void> {
  compiler ??= defaultCompiler(Object.values(app.getSchemas()))
  const compile = await compiler
  app.setSerializerCompiler((route) => {
    const key = JSON.stringify(route.schema)
    if (!serializers.has(key)) serializers.set(key, compile(route))
    return serializers.get(key)!
  })
}
