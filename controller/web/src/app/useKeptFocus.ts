import { useEffect } from 'react'

/**
 * A button often disappears with its own effect, as Pause does, or is disabled while it sends. The browser then drops the focus, and the keyboard and the
 * screen reader would start again at the top. This hook gives the focus to the dialog, or to the section that had the button.
 */
export function useKeptFocus() {
  useEffect(() => {
    let focused: Element | undefined
    let section: HTMLElement | null = null

    function remember({ target }: FocusEvent) {
      if (!(target instanceof Element)) return
      focused = target
      if (target.closest('main')) section = target.closest('section')
    }

    const observer = new MutationObserver(() => {
      if (!focused || (focused.isConnected && !focused.matches(':disabled'))) return
      if (document.activeElement !== document.body && document.activeElement !== focused) return
      const dialog = [...document.querySelectorAll<HTMLElement>('[role=dialog]')].at(-1)
      const place = dialog ?? (section?.isConnected ? section : document.querySelector('main'))
      if (!place) return
      place.tabIndex = -1
      place.focus({ preventScroll: true })
    })

    document.addEventListener('focusin', remember)
    observer.observe(document.body, { childList: true, subtree: true, attributeFilter: ['disabled'] })
    return () => {
      document.removeEventListener('focusin', remember)
      observer.disconnect()
    }
  }, [])
}
