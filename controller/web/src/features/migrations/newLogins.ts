/** `present` is the password that the role has now, if the form knows it. */
export type NewLogin = (role: string, present?: string) => { role: string; password: string }

function randomPassword() {
  const bytes = crypto.getRandomValues(new Uint8Array(16))
  return Array.from(bytes, (byte) => byte.toString(16).padStart(2, '0')).join('')
}

/** A role keeps its new password until the cluster has it, so a file that was saved before “Back” stays right. */
export function createNewLogins() {
  const made = new Map<string, string>()
  const newLogin: NewLogin = (role, present) => {
    // The cluster may have taken it although its answer was lost.
    if (made.get(role) === present) made.delete(role)

    const password = made.get(role) ?? randomPassword()
    made.set(role, password)
    return { role, password }
  }
  return { newLogin, forget: () => made.clear() }
}
