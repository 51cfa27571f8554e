async function sha256(...parts: ArrayLike<number>[]): Promise<Uint8Array> {
  const input = Uint8Array.from(parts.flatMap((part) => Array.from(part)))
  return new Uint8Array(await crypto.subtle.digest('SHA-256', input))
}

const encode = (text: string) => new TextEncoder().encode(text)

/** The leaf hash of one line of an audit export. It covers the event's exact bytes, so they are not parsed. */
export async function leafHash(record: string): Promise<Uint8Array> {
  const [, seq, revision, time = '', event = ''] =
    /^{"seq":(\d+),"hash":"[^"]*","revision":(\d+),"time":"([^"]*)","event":(.*)}\n?$/s.exec(record) ?? []
  if (!seq) throw new Error('the controller withheld the event from its proof')
  const hex = Array.from(await sha256(encode(event)), (byte) => byte.toString(16).padStart(2, '0')).join('')
  return sha256([0], encode(`csm-audit-v1\n${seq}\n${revision}\n${Date.parse(time)}\n${hex}\n`))
}

/** The root, in base64, that an inclusion proof leads to (RFC 9162, section 2.1.3.2). It is '' for a malformed proof. */
export async function rootOf(leaf: Uint8Array, index: number, size: number, proof: string[]): Promise<string> {
  let [position, last, hash] = [BigInt(index), BigInt(size - 1), leaf]
  for (const text of proof) {
    if (last === 0n) return ''
    const sibling = Uint8Array.from(atob(text), (byte) => byte.charCodeAt(0))
    const onTheRight = position % 2n === 1n || position === last
    hash = await (onTheRight ? sha256([1], sibling, hash) : sha256([1], hash, sibling))
    // The last node of a level may have no sibling, and then moves up unchanged.
    while (onTheRight && position % 2n === 0n && position > 0n) [position, last] = [position / 2n, last / 2n]
    ;[position, last] = [position / 2n, last / 2n]
  }
  return last === 0n && index < size ? btoa(String.fromCharCode(...hash)) : ''
}
