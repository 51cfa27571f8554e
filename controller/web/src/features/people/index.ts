import { Users } from 'lucide-react'
import { api } from '@/api'
import type { Feature } from '@/app/feature'

export const people: Feature = {
  menu: [{ label: 'People', icon: Users, group: 'Access', path: '/system/users', needs: api.listUsers }],
  screens: {
    '/system/users': () => import('./PeopleScreen'),
    '/system/users/$user': () => import('./PersonScreen'),
  },
}
