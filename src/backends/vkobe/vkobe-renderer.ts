export { DRIVER as vkobeRenderer } from './vkobe-backend.ts'
