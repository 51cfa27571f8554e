import type { Operation } from '@/api'
import { targetOf } from '@/api/operation'
import { ancestor, isWithin } from '@/text/names'
import { type User, useUser } from './session'

// These checks only decide what to offer. The controller decides again for each request.

export function scopesOf(user: User, permission: string): string[] {
  return (user.grants ?? []).filter((grant) => grant.permissions?.includes(permission)).map((grant) => grant.scope)
}

/**
 * Whether the user may run an operation on the named resource. A certificate's name shows only its tenant, so `owner`
 * names the cluster or application that it belongs to. An undefined name is one that is still being loaded.
 */
export function useCan(operation: Operation, name: string | undefined, owner?: string): boolean {
  return can(useUser(), operation, name, owner)
}

/** Like useCan, for many resources. */
export function can(user: User, operation: Operation, name: string | undefined, owner?: string): boolean {
  if (name === undefined) return false
  if (!operation.permission) return true
  const targets = [targetOf(operation, name), owner ?? '']
  return scopesOf(user, operation.permission).some(
    (scope) => scope === 'system' || targets.some((target) => isWithin(target, scope)),
  )
}

/** Whether the user has a permission that the controller has named, on a resource. */
export function hasPermission(user: User, permission: string, name: string): boolean {
  return scopesOf(user, permission).some((scope) => scope === 'system' || isWithin(name, scope))
}

/** A developer has a role even before an application gives it any permission. */
export function hasRole({ grants, bindings }: User): boolean {
  return !!(grants?.length || bindings?.length)
}

/** Whether the user could do something before that they cannot do now. */
export function hasLostAccess(before: User, now: User): boolean {
  return (before.grants ?? []).some(({ scope, permissions }) =>
    permissions?.some((permission) => !hasPermission(now, permission, scope)),
  )
}

/** Returns a check for lists, which show each user their part: whether the user may see any part of one. */
export function useHolds(tenant: string): (operation: Operation) => boolean {
  const user = useUser()
  return ({ permission, suffix }) =>
    !permission ||
    scopesOf(user, permission).some(
      (scope) => scope === 'system' || (!suffix.startsWith('system') && ancestor(scope, 'tenants') === tenant),
    )
}
