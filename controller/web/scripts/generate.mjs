// Writes the API client from the OpenAPI document: the types, and one constant for each operation.
// The bundler drops the constants that no screen uses, so an unrelated change of the API leaves dist/ as it is.
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import openapiTS, { astToString } from 'openapi-typescript'
import { parse } from 'yaml'

const source = process.argv[2] ?? new URL('../../../protocol/rest/openapi.yaml', import.meta.url)
const folder = new URL('../src/api/generated/', import.meta.url)
const document = parse(readFileSync(source, 'utf8'))

const lines = ["import type { Operation } from '../operation'"]
for (const [path, item] of Object.entries(document.paths)) {
  for (const [method, operation] of Object.entries(item)) {
    if (!operation.operationId || !path.startsWith('/v1/')) continue
    const id = operation.operationId
    const permission = operation['x-csm-permission']
    const value = {
      method: method.toUpperCase(),
      // A resource's name is its path, so only the part after the last parameter is needed.
      suffix: path.includes('}') ? path.slice(path.lastIndexOf('}') + 1) : path.slice('/v1/'.length),
      // Every user of the interface is authenticated, and no role lists that word.
      permission: permission === 'authenticated' ? undefined : permission,
      planned: operation.parameters?.some((p) => /planOnly$/.test(p.name ?? p.$ref)) || undefined,
      slow: operation['x-csm-slow'],
    }
    lines.push(`/** ${operation.summary} */`, `export const ${id}: Operation<'${id}'> = ${JSON.stringify(value)}`)
  }
}

mkdirSync(folder, { recursive: true })
writeFileSync(new URL('operations.ts', folder), `${lines.join('\n')}\n`)
writeFileSync(new URL('schema.d.ts', folder), astToString(await openapiTS(document, { defaultNonNullable: false })))
