import { Link, useRouter } from '@tanstack/react-router'
import type { ReactNode } from 'react'
import { shortName } from '@/text/names'

/** A resource's short name. It links to the resource's screen if there is one. */
export function NameLink({ name, children }: { name: string | undefined; children?: ReactNode }) {
  const router = useRouter()
  if (!name) return null
  const text = children ?? shortName(name)
  const hasScreen =
    /^(tenants|system)\//.test(name) && Object.keys(router.routesByPath).some((path) => fits(name, path))
  return hasScreen ? <Link to={`/${name}`}>{text}</Link> : text
}

function fits(name: string, path: string): boolean {
  const parts = name.split('/')
  const pattern = path.split('/').slice(1)
  return parts.length === pattern.length && pattern.every((part, i) => part.startsWith('$') || part === parts[i])
}
