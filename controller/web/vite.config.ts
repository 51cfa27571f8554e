import { fileURLToPath } from 'node:url'
import react from '@vitejs/plugin-react'
import { defineConfig } from 'vite'

// `npm run dev` forwards API calls to a controller on this machine, whose CA Node does not know.
const controller = process.env.CSM_SERVER ?? 'https://127.0.0.1:9640'
const forward = { target: controller, secure: false, ws: true, changeOrigin: true, headers: { origin: controller } }

export default defineConfig({
  plugins: [react()],
  resolve: { alias: { '@': fileURLToPath(new URL('src', import.meta.url)) } },
  server: { proxy: { '/v1': forward, '/assets/manual': forward } },
  build: {
    assetsInlineLimit: 0, // the content security policy allows no data: URLs
    modulePreload: { polyfill: false },
    reportCompressedSize: false,
    chunkSizeWarningLimit: 700, // `bench -only web` checks the compressed size of the first page
    license: { fileName: 'assets/licenses.txt' },
  },
})
