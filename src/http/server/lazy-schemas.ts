/**
 * Runs Fastify's own schema compilers when a route is first used. Compiling every route in advance would take a quarter
 * of the startup time.
 */
import { AjvCompiler, type BuildCompilerFromPool } from '@fastify/ajv-compiler'
import { type SerializerFactory, SerializerSelector } from '@fastify/fast-json-stringify-compiler'
import { once } from '../../base/once.ts'

/**
 * The compilers for Fastify's `schemaController.compilersFactory`. With custom compilers, Fastify does not lowercase
 * the names in header schemas, so write them in lower case.
 */
export const lazyCompilers: { buildValidator: BuildCompilerFromPool; buildSerializer: SerializerFactory } = {
  buildValidator(shared, options) {
    const compiler = once(() => AjvCompiler()(shared, options))
    return (route) => {
      const validator = once(() => compiler()(route))
      // This wrapper can replace an Ajv validator, because Fastify only calls the function and then reads its `errors`.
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
