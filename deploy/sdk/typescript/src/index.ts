export { CertificateFile } from './certificate.js'
export { type Client, type Config, connect, items, type Schemas } from './client.js'
export { CsmError, UntrustedServerError } from './errors.js'
export type { paths } from './schema.js'
