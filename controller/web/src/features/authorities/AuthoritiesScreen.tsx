import { Button } from '@mantine/core'
import { Link } from '@tanstack/react-router'
import { Landmark } from 'lucide-react'
import { api, type Schemas, useList } from '@/api'
import { useTenant } from '@/app/location'
import { lastId } from '@/text/names'
import { Empty } from '@/ui/Empty'
import { Loaded } from '@/ui/Loaded'
import { Page, Section } from '@/ui/Page'
import { Prose } from '@/ui/Prose'
import { Status } from '@/ui/Status'
import { CreateAuthority, ExternalRoot, ImportAuthority } from './CreateAuthority'
import { describeAuthority, Hierarchy } from './Hierarchy'
import { KeyLocations } from './KeyLocations'
import { KeyStores } from './KeyStores'
import { SetSigner } from './Signer'

export default function AuthoritiesScreen() {
  const tenant = useTenant()
  const authorities = useList(api.listAuthorities, tenant, { query: { pageSize: 1000 } })
  const hint = (
    <Prose text="Create one, or import the CA that your cluster uses today. See docs/guides/company-ca.md" />
  )
  return (
    <Page
      title="Authorities"
      description="Which CA signs what, and where its key is kept."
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
            all.map((authority) => <AuthorityCard key={authority.name} authority={authority} />)
          )
        }
      </Loaded>
      <ExternalRoot tenant={tenant} />
      <KeyStores />
      <KeyLocations />
    </Page>
  )
}

function AuthorityCard({ authority }: { authority: Schemas['Authority'] }) {
  const id = lastId(authority.name)
  return (
    <Section
      title={id}
      description={describeAuthority(authority)}
      actions={
        <>
          <Status state={authority.state} />
          <Button
            component={Link}
            to={`/${authority.name}`}
            variant="default"
            size="xs"
            aria-label={`Details of ${id}`}
          >
            Details
          </Button>
        </>
      }
    >
      <Hierarchy authority={authority} />
    </Section>
  )
}
