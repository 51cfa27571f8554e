import type { Schemas } from '@/api'
import { lastId } from '@/text/names'

export type Bundle = Schemas['Bundle']

/** Says what a bundle without an application is for. A node owns the one that its agent keeps for Medusa. */
export const purposeOf = ({ owner, cluster }: Bundle) =>
  owner.startsWith(`${cluster}/nodes/`) ? `Medusa on ${lastId(owner)}` : 'Temporary access'
