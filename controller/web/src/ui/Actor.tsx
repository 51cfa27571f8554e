import { Fragment } from 'react'
import { api, useList } from '@/api'
import { useCan } from '@/session/permissions'
import { actorName } from '@/text/names'
import { NameLink } from './NameLink'

/** One or several people or programs. A user's name leads to their page, for those who may open it. */
export function Actor({ actor }: { actor: string | string[] | null | undefined }) {
  const users = useList(api.listUsers, '', { whole: true, enabled: useCan(api.getUser, 'system/users') }).data
  return [actor ?? []].flat().map((subject, i) => {
    const user = users?.find((user) => user.subject === subject)
    // A subject is in lower case. That of another source also names the source.
    const name = user?.source === 'local' ? user.username : actorName(subject)
    return (
      <Fragment key={subject}>
        {i > 0 && ', '}
        {user ? <NameLink name={user.name}>{name}</NameLink> : name}
      </Fragment>
    )
  })
}
