/** Fastify's own schema compilers, run when a route is first used. Compiling every route takes a quarter of a start. */
import { AjvCompiler, type BuildCompilerFromPool } from '@fastify/ajv-compiler'
import { type SerializerFactory, SerializerSelector } from '@fastify/fast-json-stringify-compiler'
import { once } from '../../base/once.ts'

/** For `schemaController.compilersFactory`. Fastify then no longer lowercases the names in header schemas. */
export const lazyCompilers: { buildValidator: BuildCompilerFromPool; buildSerializer: SerializerFactory } = {
  buildValidator(shared, options) {
    const compiler = once(() => AjvCompiler()(shared, options))
    return (route) => {
      const validator = once(() => compiler()(route))
      // Fastify calls the function and then reads `errors`. It needs nothing else of an Ajv validator.
      const validate = (data: unknown): unknown => validator()(data)
      return Object.defineProperty(validate, 'errors', { get: () => validator().errors }) as ReturnType<
        typeof validator
      >
    }
  },
  buildSerializer(shared, options) {
    const compiler = SerializerSelector()(shared, options)
    return (route) => {
      const serializer = once(() => compiler(route))
      return (data) => serializer()(data)
    }
  },
}
