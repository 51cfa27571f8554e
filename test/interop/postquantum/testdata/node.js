// Node, whose crypto is OpenSSL 3.5, as a peer: `check DIR` verifies what list.txt names, `make DIR ALGORITHM...` writes keys and signatures.
const crypto = require('crypto'), fs = require('fs'), path = require('path')
const [mode, dir, ...algorithms] = process.argv.slice(2)
const read = name => fs.readFileSync(path.join(dir, name))
const message = Buffer.from('signed by node')
if (mode === 'make') {
  for (const a of algorithms) {
    const { publicKey, privateKey } = crypto.generateKeyPairSync(a.toLowerCase())
    fs.writeFileSync(path.join(dir, a + '.pub'), publicKey.export({ type: 'spki', format: 'der' }))
    fs.writeFileSync(path.join(dir, a + '.key'), privateKey.export({ type: 'pkcs8', format: 'der' }))
    if (!a.startsWith('ML-KEM')) fs.writeFileSync(path.join(dir, a + '.sig'), crypto.sign(null, message, privateKey))
  }
  process.exit(0)
}
let checked = 0
for (const line of fs.readFileSync(path.join(dir, 'list.txt'), 'utf8').trim().split('\n')) {
  const [kind, file, issuer] = line.split(' ')
  if (line.includes('composite')) continue // OpenSSL knows none
  let ok = true
  if (kind === 'certificate') ok = new crypto.X509Certificate(read(file)).verify(new crypto.X509Certificate(read(issuer)).publicKey)
  else if (kind === 'key' || kind === 'whole' || kind === 'both') {
    const key = crypto.createPrivateKey({ key: read(file), format: 'der', type: 'pkcs8' })
    ok = crypto.createPublicKey(key).equals(new crypto.X509Certificate(read(issuer)).publicKey)
  } else continue
  if (!ok) throw new Error('not verified: ' + line)
  checked++
}
if (!checked) throw new Error('nothing to verify')
console.log(checked)
