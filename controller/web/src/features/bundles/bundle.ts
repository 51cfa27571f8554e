import type { Schemas } from '@/api'

export type Bundle = Schemas['Bundle']
