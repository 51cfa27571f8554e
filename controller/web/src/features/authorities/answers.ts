import { unzipSync } from 'fflate'
import { publicParts } from '@/text/pem'

/** Limits one file, and what a zip unpacks to. */
export const maxAnswerBytes = 8 << 20

/** Stands in the place of a zip that cannot be read, so that the form refuses all files. */
export const unreadableZip = '(unreadable zip)'

/** The certificates in a file that a CA has returned, as PEM. */
export function certificatesOfAnswer(file: Uint8Array): string {
  const isZip = file[0] === 0x50 && file[1] === 0x4b && file[2] === 3 && file[3] === 4
  if (!isZip) return publicParts(file)

  let unpacked = 0
  const withinLimit = ({ size, originalSize }: { size: number; originalSize: number }) => {
    unpacked += Math.max(size, originalSize)
    if (unpacked > maxAnswerBytes) throw new Error('the zip is too large')
    return true
  }
  try {
    return Object.values(unzipSync(file, { filter: withinLimit }))
      .map(publicParts)
      .join('')
  } catch {
    return unreadableZip
  }
}
