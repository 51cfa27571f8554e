const shown = 10

/** Names the first few of a list that may have thousands of targets. */
export function firstOf(targets?: string[] | null) {
  return targets && targets.slice(0, shown).join(', ') + (targets.length > shown ? ' and more' : '')
}
