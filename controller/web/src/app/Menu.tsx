import { Box, NativeSelect } from '@mantine/core'
import { Link, useLocation, useNavigate } from '@tanstack/react-router'
import { BookOpen, Braces } from 'lucide-react'
import { Fragment } from 'react'
import { features } from '@/features'
import { useHolds } from '@/session/permissions'
import { useUser } from '@/session/session'
import { useTenants } from '@/session/tenants'
import classes from './Frame.module.css'
import { menuGroups } from './feature'

/** The items that the user may open, in the order of the menu. */
export function useMenuItems() {
  const { bindings } = useUser()
  const holds = useHolds(`tenants/${useTenants().current}`)
  const items = features
    .flatMap((feature) => feature.menu ?? [])
    .filter(({ needs, alsoFor }) => !needs || holds(needs) || bindings?.some(({ role }) => role === alsoFor))
  return menuGroups.flatMap((group) => items.filter((item) => item.group === group))
}

export function Menu({ onChoose }: { onChoose: () => void }) {
  const items = useMenuItems()
  const { current, all } = useTenants()
  const navigate = useNavigate()
  const path = useLocation({ select: (location) => location.pathname })
  const inTenant = (pattern: string, tenant = current) => pattern.replace('$tenant', tenant)

  function switchTenant(tenant: string) {
    const open = items.find((item) => item.path.includes('$tenant') && path.startsWith(inTenant(item.path)))
    void navigate({ to: inTenant(open?.path ?? '/tenants/$tenant', tenant) })
  }

  return (
    <>
      {all.length > 1 && (
        <NativeSelect
          label="Tenant"
          size="xs"
          mx={4}
          data={all}
          value={current}
          onChange={({ target }) => switchTenant(target.value)}
        />
      )}
      {menuGroups.map((group) => {
        const members = items.filter((item) => item.group === group)
        return (
          <Fragment key={group}>
            {members.length > 0 && <div className={classes.group}>{group}</div>}
            {members.map(({ label, icon: Icon, path, exact }) => (
              <Link
                key={path}
                to={inTenant(path)}
                className={classes.item}
                activeOptions={{ exact, includeSearch: false }}
                onClick={onChoose}
              >
                <Icon size={17} />
                {label}
              </Link>
            ))}
          </Fragment>
        )
      })}
      <Box mt="auto" pt="md">
        <Link to="/manual" className={classes.item} onClick={onChoose}>
          <BookOpen size={17} />
          Manual
        </Link>
        <a href="/docs" className={classes.item}>
          <Braces size={17} />
          REST API
        </a>
      </Box>
    </>
  )
}
