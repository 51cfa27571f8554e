// The least of the CQL protocol (version 4) that runs one statement.
import { once } from 'node:events'
import net from 'node:net'
import tls from 'node:tls'

const [error, startup, queryCode, authResponse] = [0, 1, 7, 15]

function sized(bytes, text) {
  const length = Buffer.alloc(bytes)
  length.writeUIntBE(Buffer.byteLength(text), 0, bytes)
  return Buffer.concat([length, Buffer.from(text)])
}

/** Runs a statement, over TLS if the options have a CA. It throws Cassandra's message. */
export async function query(options, statement, login) {
  const socket = (options.ca ? tls : net).connect({ port: 9042, ...options })
  async function send(opcode, ...parts) {
    const header = Buffer.from([4, 0, 0, 0, opcode, 0, 0, 0, 0])
    const body = Buffer.concat(parts)
    header.writeUInt32BE(body.length, 5)
    socket.write(Buffer.concat([header, body]))

    let answer = Buffer.alloc(0)
    while (answer.length < header.length || answer.length < header.length + answer.readUInt32BE(5)) {
      answer = Buffer.concat([answer, ...(await once(socket, 'data', { signal: AbortSignal.timeout(30_000) }))])
    }
    if (answer[4] === error) throw new Error(answer.subarray(15).toString())
  }

  try {
    await send(startup, Buffer.from([0, 1]), sized(2, 'CQL_VERSION'), sized(2, '3.0.0'))
    if (login) await send(authResponse, sized(4, `\0${login.role}\0${login.password}`))
    await send(queryCode, sized(4, statement), Buffer.from([0, 1, 0])) // consistency ONE, no flags
  } finally {
    socket.destroy()
  }
}
