import { type CSSVariablesResolver, createTheme } from '@mantine/core'

export const theme = createTheme({
  primaryColor: 'brand',
  primaryShade: 6,
  defaultRadius: 'md',
  respectReducedMotion: true,
  cursorType: 'pointer',
  fontFamily: 'Inter, system-ui, -apple-system, "Segoe UI", Roboto, sans-serif',
  fontFamilyMonospace: 'ui-monospace, "SF Mono", Menlo, Consolas, "DejaVu Sans Mono", monospace',
  fontSizes: { xs: '0.78rem', sm: '0.875rem', md: '0.875rem', lg: '1rem', xl: '1.2rem' },
  headings: {
    fontWeight: '620',
    sizes: { h1: { fontSize: '1.5rem' }, h2: { fontSize: '1rem' }, h3: { fontSize: '0.875rem' } },
  },
  colors: {
    brand: [
      '#eff0ff',
      '#dcdefb',
      '#b9bdf6',
      '#a3a8f7',
      '#8187ec',
      '#6167e0',
      '#4a50d0',
      '#3d42b8',
      '#33379c',
      '#282b7d',
    ],
    dark: [
      '#e4e7ee',
      '#b9bfcd',
      '#9ba3b5',
      '#7b8497',
      '#353c4c',
      '#2a303e',
      '#1f2430',
      '#171b25',
      '#10131b',
      '#0b0d13',
    ],
  },
  components: {
    Modal: {
      defaultProps: { size: 'lg', padding: 'lg', closeButtonProps: { 'aria-label': 'Close' } },
      styles: { title: { fontWeight: 620, fontSize: '1.05rem', minWidth: 0 } },
    },
    Button: { defaultProps: { fw: 550 } },
    // A long name or path must not widen the page.
    List: { styles: { item: { overflowWrap: 'anywhere' } } },
  },
})

// Mantine's own shades of these colours miss the contrast of WCAG 2.2 AA.
const colors = {
  '--mantine-color-dimmed': 'var(--muted)',
  '--mantine-color-placeholder': 'var(--muted)',
  '--mantine-color-error': 'var(--bad)',
  '--mantine-color-anchor': 'var(--link)',
  '--mantine-color-text': 'var(--text)',
  '--mantine-color-red-filled': '#c22836',
  '--mantine-color-red-filled-hover': '#a61f2c',
}

export const cssVariables: CSSVariablesResolver = () => ({ variables: {}, light: colors, dark: colors })
