import { Download } from 'lucide-react'
import { api, type BodyOf, download } from '@/api'
import { Action } from '@/ui/Action'
import { saveFile } from '@/ui/download'
import { type Certificate, titleOf } from './describe'

type Format = NonNullable<BodyOf<'exportCertificate'>['format']>

const formats: Record<Format, { label: string; ending: string }> = {
  pem: { label: 'Certificate and chain (PEM)', ending: '.pem' },
  der: { label: 'Certificate alone (DER)', ending: '.cer' },
  pkcs7: { label: 'Certificate and chain (PKCS#7)', ending: '.p7b' },
  truststore: { label: 'Truststore with its root (PKCS#12)', ending: '-truststore.p12' },
  'truststore-jks': { label: 'Truststore with its root (JKS)', ending: '-truststore.jks' },
}

export function DownloadCertificate({ certificate, owner }: { certificate: Certificate; owner?: string }) {
  const choices = Object.fromEntries(Object.entries(formats).map(([format, { label }]) => [format, label]))
  const fileName = (format = 'pem') => titleOf(certificate).replace(/[^\w.]+/g, '-') + formats[format as Format].ending
  return (
    <Action
      operation={api.exportCertificate}
      name={certificate.name}
      guard={owner}
      label="Download"
      icon={Download}
      description="These files hold no private key."
      fields={[
        { key: 'format', label: 'Format', choices },
        {
          key: 'password',
          label: 'Password of the truststore',
          type: 'password',
          required: true,
          autoComplete: 'new-password',
          when: ({ format }) => !!format?.startsWith('truststore'),
        },
      ]}
      run={async ({ format, password }) => {
        const body = { format: format as Format, password }
        saveFile(fileName(format), await download(api.exportCertificate, certificate.name, { body }))
      }}
      command={({ format }) => [
        'certificate',
        'export',
        certificate.uid.slice(0, 16),
        ['--format', format],
        ['--out', fileName(format)],
      ]}
    />
  )
}
