import { Link, useLocation } from '@tanstack/react-router'
import { type ReactNode, useEffect } from 'react'
import Markdown from 'react-markdown'
import rehypeSlug from 'rehype-slug'
import remarkGfm from 'remark-gfm'
import classes from './Article.module.css'

/** One page of the manual, without its title. */
export function Article({ path, text }: { path: string; text: string }) {
  const hash = useLocation({ select: (location) => location.hash })
  useEffect(() => {
    if (hash) document.getElementById(hash)?.scrollIntoView()
  }, [hash])
  return (
    <article className={classes.article}>
      <Markdown
        remarkPlugins={[remarkGfm]}
        rehypePlugins={[rehypeSlug]}
        disallowedElements={['h1']}
        components={{
          a: ({ href = '', children }) => (
            <ManualLink from={path} href={href}>
              {children}
            </ManualLink>
          ),
          img: ({ src = '', alt }) => (
            <img src={new URL(src, `${location.origin}/assets/manual/${path}`).pathname} alt={alt} />
          ),
          table: ({ children }) => (
            // biome-ignore lint/a11y/noNoninteractiveTabindex: a keyboard must be able to scroll a wide table
            <table tabIndex={0}>{children}</table>
          ),
        }}
      >
        {text.replace(/^<!--.*?-->$|^```mermaid$.*?^```$/gms, '')}
      </Markdown>
    </article>
  )
}

function ManualLink({ from, href, children }: { from: string; href: string; children: ReactNode }) {
  if (/^https?:/.test(href)) {
    return (
      <a href={href} rel="noreferrer">
        {children}
      </a>
    )
  }
  const { pathname, hash } = new URL(href, `${location.origin}/manual/${from}.md`)
  // Links to the source code lead out of the manual.
  if (!/^\/manual\/.*\.md$/.test(pathname)) return children
  return (
    <Link to={pathname.slice(0, -'.md'.length)} hash={hash.slice(1)}>
      {children}
    </Link>
  )
}
