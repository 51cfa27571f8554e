import type { ResultOf } from '@/api'

export type LoginResult = ResultOf<'login'>
