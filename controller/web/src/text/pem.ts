/** The base64 of each PEM block with this label. All else stays in the browser, such as a key beside a certificate. */
export function pemBlocks(text: string | undefined, label: string): string[] {
  const blocks = [...(text ?? '').matchAll(new RegExp(`-----BEGIN ${label}-----([^-]+)-----END ${label}-----`, 'g'))]
  if (blocks.length === 0) throw new Error(`the file has no PEM block “${label}”; the csm command reads other formats`)
  return blocks.map(([, body = '']) => body.replace(/\s/g, ''))
}

export function onlyCertificates(text: string | undefined): string {
  return pemBlocks(text, 'CERTIFICATE')
    .map((body) => `-----BEGIN CERTIFICATE-----\n${body}\n-----END CERTIFICATE-----\n`)
    .join('')
}

/** The signing requests in a text. keytool and certreq write NEW before the label. */
export function onlyRequests(text: string | undefined): string {
  const blocks = text?.match(/-----BEGIN ((?:NEW )?CERTIFICATE REQUEST)-----[^-]+-----END \1-----/g)
  if (!blocks) throw new Error('the text has no signing request; paste it from its BEGIN line to its END line')
  return `${blocks.join('\n')}\n`
}

/** The certificates and PKCS#7 bundles of a file, as PEM. DER is recognised by its first elements, so no key is sent. */
export function publicParts(file: Uint8Array): string {
  const header = (at: number) => {
    const length = file[at + 1] ?? 0
    return at + 2 + (length > 0x80 ? length - 0x80 : 0)
  }
  // A certificate begins with two sequences and its version, and PKCS#7 with a sequence and an object identifier.
  // Version 1, which OpenSSL 3.0 writes by default, has its serial number there. A request has the integer 0.
  const first = header(0)
  const [tag, length, value] = file.subarray(header(first))
  const isSerial = tag === 0x02 && !(length === 1 && value === 0)
  const isCertificate = file[first] === 0x30 && (tag === 0xa0 || isSerial)
  if (file[0] === 0x30 && (isCertificate || file[first] === 0x06)) {
    const kind = isCertificate ? 'CERTIFICATE' : 'PKCS7'
    const base64 = btoa(Array.from(file, (byte) => String.fromCharCode(byte)).join(''))
    return `-----BEGIN ${kind}-----\n${base64}\n-----END ${kind}-----\n`
  }
  const text = new TextDecoder(file[0] === 0xff ? 'utf-16le' : 'utf-8').decode(file)
  return [...text.matchAll(/-----BEGIN (CERTIFICATE|PKCS7)-----[^-]+-----END \1-----/g)]
    .map(([block]) => `${block}\n`)
    .join('')
}
