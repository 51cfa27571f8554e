import { useNavigate } from '@tanstack/react-router'
import { api, download, type Operation } from '@/api'
import { packDriverFiles } from '@/features/certificates/driverFiles'
import { lastId } from '@/text/names'
import { Action } from '@/ui/Action'
import { saveFile } from '@/ui/download'
import { type Approval, givesCertificate } from './describe'

/** Sends an approved request again. Only its requester can, so the result never passes through the approver. */
export function Complete({ approval, hidden }: { approval: Approval; hidden: boolean }) {
  const navigate = useNavigate()
  const { name, action, request, plan } = approval

  async function complete() {
    const held: Operation<'issueCertificate'> = { method: request.method, suffix: request.path.replace(/^\/v1\//, '') }
    const headers = { 'CSM-Approval': name, 'CSM-Plan': plan.hash }
    const response = await download(held, '', { body: request.body as never, headers })
    const result = response.type.includes('json') ? JSON.parse(await response.text()) : undefined
    if (givesCertificate(approval) || action === 'grant-access') await navigate({ to: `/${result.name}` })
    else if (result?.keystore || result?.privateKey)
      saveFile(`${lastId(name)}.zip`, await packDriverFiles(result.certificate, result))
    else if (action === 'export-key' || action === 'sign-ca')
      saveFile(`${lastId(name)}.${result ? 'json' : 'bin'}`, response)
  }

  return (
    <Action
      operation={api.getApproval}
      name={name}
      label={givesCertificate(approval) ? 'Get the certificate' : 'Complete the request'}
      primary
      hidden={hidden}
      description="The controller now runs exactly the request that was approved. An approval works once."
      run={complete}
      command={() => ['approval', 'fetch', lastId(name)]}
    />
  )
}
