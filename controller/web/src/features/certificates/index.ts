import { FileBadge } from 'lucide-react'
import { api } from '@/api'
import type { Feature } from '@/app/feature'

export const certificates: Feature = {
  menu: [
    {
      label: 'Certificates',
      icon: FileBadge,
      group: 'Certificates',
      path: '/tenants/$tenant/certificates',
      needs: api.listCertificates,
    },
  ],
  screens: {
    '/tenants/$tenant/certificates': () => import('./CertificatesScreen'),
    '/tenants/$tenant/certificates/$certificate': () => import('./CertificateScreen'),
  },
}
