// The header and the menu around a page. Starlight makes them for the built site, but cannot render a single page.
import { type ContentEntry, fullTitleOf } from "../content.ts";
import { addressOf } from "../links.ts";
import { escapeHtml } from "../markdown.ts";
import type { Entry } from "../menu.ts";
import { homeFile, type Page } from "../pages.ts";

/** The site's styles select their colours by this attribute. */
const theme = `document.documentElement.dataset.theme=matchMedia("(prefers-color-scheme: dark)").matches?"dark":"light"`;
const current = ' aria-current="page"';

export function layOut(
  page: Page,
  { html, data }: ContentEntry,
  menu: readonly Entry[],
  base: string,
): string {
  function item(entry: Entry): string {
    const label = escapeHtml(entry.label);
    if ("link" in entry) return `<a href="${base}${entry.link.slice(1)}">${label}</a>`;
    if ("slug" in entry)
      return `<a href="${addressOf(base, entry.slug)}"${entry.slug === page.slug ? current : ""}>${label}</a>`;
    const items = entry.items.map(item).join("");
    const isOpen = !entry.collapsed || items.includes(current);
    return `<details${isOpen ? " open" : ""}><summary>${label}</summary><div>${items}</div></details>`;
  }

  return `<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta name="viewport" content="width=device-width">
<title>${escapeHtml(fullTitleOf(page))} | Coterie manual</title>
<link rel="icon" href="${base}favicon.svg">
<script>${theme}</script>
<link rel="stylesheet" href="${base}manual.css">
<script type="module" src="${base}manual.js"></script>
</head>
<body>
<header>
<a class="product" href="/"><img src="${base}favicon.svg" alt="">Coterie</a>
<a class="wide" href="/">Live cluster</a>
<a href="${base}playground/">Playground</a>
<a class="wide" href="${base}">Manual</a>
<a class="narrow" href="#starlight__sidebar">Contents</a>
</header>
<main class="sl-markdown-content">
<h1>${escapeHtml(page.title)}</h1>
${page.file === homeFile ? `<p>${escapeHtml(String(data.description))}</p>` : ""}
${html}
</main>
<nav id="starlight__sidebar" class="contents" aria-label="Contents">
${menu.map(item).join("\n")}
<p>For search and the API reference, run <code>npm run docs</code>.</p>
</nav>
</body>
</html>
`;
}
