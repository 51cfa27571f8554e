import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import react from '@vitejs/plugin-react'
import { defineConfig, type Plugin } from 'vite'

// `npm run dev` forwards API calls to a controller on this machine, whose CA Node does not know.
const controller = process.env.CSM_SERVER ?? 'https://127.0.0.1:9640'
const forward = { target: controller, secure: false, ws: true, changeOrigin: true, headers: { origin: controller } }

const classesIn = (text: string) => new Set(text.match(/\bm_[0-9a-f]{6,8}\b/g))

const checkMantineStyles: Plugin = {
  name: 'check-mantine-styles',
  writeBundle(_, bundle) {
    const files = Object.values(bundle)
    const used = classesIn(files.map((file) => (file.type === 'chunk' ? file.code : '')).join())
    const styled = classesIn(files.map((file) => (file.type === 'asset' ? Buffer.from(file.source) : '')).join())
    const all = classesIn(readFileSync('node_modules/@mantine/core/styles.css', 'utf8'))
    const missing = [...used].filter((name) => all.has(name) && !styled.has(name))
    if (missing.length > 0) this.error(`src/app/mantine.css lacks the files of @mantine/core/styles with ${missing}`)
  },
}

export default defineConfig({
  plugins: [react(), checkMantineStyles],
  resolve: { alias: { '@': join(import.meta.dirname, 'src') } },
  server: { proxy: { '/v1': forward, '/assets/manual': forward } },
  build: {
    assetsInlineLimit: 0, // the content security policy allows no data: URLs
    modulePreload: { polyfill: false },
    reportCompressedSize: false,
    chunkSizeWarningLimit: 700, // `bench -only web` checks the compressed size of the first page
    license: { fileName: 'assets/licenses.txt' },
  },
})
