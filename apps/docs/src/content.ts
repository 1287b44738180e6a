// Turns pages into the entries of Starlight's content collection.
import { addressOf, type Links } from "./links.ts";
import { escapeHtml, type Heading, render } from "./markdown.ts";
import { ownerOf } from "./menu.ts";
import { homeFile, type Page } from "./pages.ts";

export interface ContentEntry {
  readonly id: string;
  /** Starlight's front matter. */
  readonly data: Readonly<Record<string, unknown>>;
  readonly html: string;
  readonly headings: readonly Heading[];
}

interface Site {
  readonly pages: readonly Page[];
  readonly links: Links;
  readonly base: string;
}

/** How much a page's words count in the search. Pages with 0 are not indexed. */
function weightOf({ slug }: Page): number {
  if (/^(readme|api|internals|changelogs)$|\/changelog$/.test(slug)) return 0;
  if (
    /\/internals$|^(tools\/|writing-tests$|test-techniques$|contributing$|conventions$|architecture$)/.test(
      slug,
    )
  )
    return 0.3;
  if (slug.startsWith("api/")) return 0.4;
  return /^(start|services|guides|concepts|operations|reference)\//.test(slug) ? 1.5 : 1;
}

/** Words that readers search for, and that a page's title lacks. */
const keywords: Readonly<Record<string, string>> = {
  "packages/raft/growing": "add or remove a member",
};

/** Hidden words that raise a page in the search, as `FIELD:WORDS`. site/astro.config.js gives each field its weight. */
function searchMetaOf({ slug }: Page, headings: readonly Heading[]): string | undefined {
  if (!slug.startsWith("api/")) return keywords[slug] && `keywords:${keywords[slug]}`;
  // Many pages mention the functions that start a protocol, so their reference needs help to come first.
  const names = headings
    .filter(({ depth }) => depth === 3)
    .flatMap(({ text }) => /^(?:create|open)[A-Z]\w*(?=\(\)$)/.exec(text) ?? []);
  // In lower case, Pagefind does not split a name into words.
  return names.length > 0 ? `names:${names.join(" ").toLowerCase()}` : undefined;
}

/** The title in search results and in the browser's tab. Many packages have a page "Options". */
export function fullTitleOf(page: Page): string {
  const [kind, name] = ownerOf(page)?.split("/") ?? [];
  if (page.slug.startsWith("api/")) return `API of ${page.title}`;
  if (page.file.endsWith("CHANGELOG.md")) return `Changelog of ${page.title}`;
  return kind !== "packages" || page.title.includes("coterie")
    ? page.title
    : `${page.title} (@coterie/${name})`;
}

/** Links to the main pages of the package to which a page belongs. */
function packageLinks(page: Page, { pages, base }: Site): string {
  const folder = ownerOf(page);
  if (!folder?.startsWith("packages/")) return "";
  const name = folder.slice("packages/".length);
  const targets = [
    [name === "coterie" ? name : `@coterie/${name}`, folder],
    ["API reference", `api/${name}`],
    ["Internals", `${folder}/internals`],
    ["Changelog", `${folder}/changelog`],
  ] as const;
  const links = targets
    .filter(([, slug]) => pages.some((one) => one.slug === slug))
    .map(
      ([text, slug]) =>
        `<a href="${addressOf(base, slug)}"${slug === page.slug ? ' aria-current="page"' : ""}>${text}</a>`,
    );
  return `<nav class="package not-content" aria-label="This package">${links.join("")}</nav>`;
}

/** The first paragraph of the README, and the text from there to the end of its section "Services". */
export function excerptOf(readme: string): { readonly about: string; readonly introduction: string } {
  const [, about, introduction] =
    /^# .+\n+((?:.+\n)+)\n([\s\S]*?\n## Services\n[\s\S]*?)\n## /.exec(readme) ?? [];
  if (about === undefined || introduction === undefined)
    throw new Error(
      'README.md must have a paragraph after its title and a section "Services": the home page shows the text up to there.',
    );
  return { about, introduction };
}

async function homeOf(page: Page, { pages, links, base }: Site): Promise<ContentEntry> {
  const from = (file: string, markdown: string) =>
    render(markdown, { resolve: (href) => links.resolve(file, href) });
  const { about, introduction } = excerptOf(pages.find(({ file }) => file === "README.md")!.markdown);
  const { summary } = await from("README.md", about);
  const actions = [
    { text: "Compose protocols", slug: "start/quick-start", icon: "right-arrow" },
    { text: "Use services", slug: "services/quick-start", icon: "right-arrow" },
    { text: "What Coterie is for", slug: "start/overview", variant: "secondary" },
    { text: "Choose a package", slug: "start/choosing", variant: "secondary" },
  ].map(({ slug, ...action }) => ({ ...action, link: addressOf(base, slug) }));
  const parts = [await from("README.md", introduction), await from(homeFile, page.markdown)];
  return {
    id: page.slug,
    data: {
      title: page.title,
      description: summary,
      tableOfContents: false,
      hero: { tagline: escapeHtml(summary), actions },
      head: [{ tag: "title", content: "Coterie documentation" }],
      pagefind: false,
    },
    html: `<div class="home"><section>${parts.map(({ html }) => html).join("</section><section>")}</section></div>`,
    headings: [],
  };
}

export async function entryOf(page: Page, site: Site): Promise<ContentEntry> {
  if (page.file === homeFile) return await homeOf(page, site);
  const isApi = page.slug.startsWith("api/");
  const weight = weightOf(page);
  // The headings of the API reference are the names that readers search for.
  const headingWeight = isApi ? 3 : 4 * weight;
  const title = escapeHtml(fullTitleOf(page));
  const resolve = (href: string): string | undefined => site.links.resolve(page.file, href);
  const { html, headings, summary } = await render(page.markdown, {
    resolve,
    headingWeight,
    hasOwnAnchors: isApi,
  });
  const search = `data-pagefind-weight="${weight}" data-pagefind-meta="title:${title}"`;
  const words = searchMetaOf(page, headings);
  const meta = words ? `<span hidden data-pagefind-meta="${escapeHtml(words)}"></span>` : "";
  return {
    id: page.slug,
    data: {
      title: page.title,
      description: isApi ? fullTitleOf(page) : summary.slice(0, 300),
      head: [{ tag: "title", content: `${title} | Coterie` }],
      pagefind: weight > 0,
    },
    html: `${packageLinks(page, site)}<div class="${isApi ? "api" : "prose"}" ${search}>${html}</div>${meta}`,
    headings,
  };
}
