import { Landmark } from 'lucide-react'
import { api, useList } from '@/api'
import { useTenant } from '@/app/location'
import { Empty } from '@/ui/Empty'
import { Loaded } from '@/ui/Loaded'
import { Page } from '@/ui/Page'
import { Prose } from '@/ui/Prose'
import { CreateAuthority, ImportAuthority } from './CreateAuthority'
import { ExternalRoot } from './ExternalRoot'
import { KeyLocations } from './KeyLocations'
import { KeyStores } from './KeyStores'
import { SetSigner } from './Signer'
import { SigningPicture } from './SigningPicture'

export default function AuthoritiesScreen() {
  const tenant = useTenant()
  const authorities = useList(api.listAuthorities, tenant, { query: { pageSize: 1000 } })
  const hint = <Prose text="Create one, or import the CA that your cluster uses today. See docs/guides/company-ca.md" />
  return (
    <Page
      title="Authorities"
      description="Your CAs, and where their keys are kept."
      actions={
        <>
          <SetSigner tenant={tenant} />
          <ImportAuthority tenant={tenant} />
          <CreateAuthority tenant={tenant} />
        </>
      }
    >
      <Loaded query={authorities}>
        {(all) =>
          all.length === 0 ? (
            <Empty icon={Landmark} title="No authorities yet" hint={hint} />
          ) : (
            <SigningPicture authorities={all} />
          )
        }
      </Loaded>
      <ExternalRoot tenant={tenant} />
      <KeyStores />
      <KeyLocations />
    </Page>
  )
}
