// Renders Markdown as GitHub does, with the same anchors.
import Slugger from "github-slugger";
import MarkdownIt, { type Env, type Token } from "markdown-it";
import { bundledLanguages, createCssVariablesTheme, createHighlighter } from "shiki";

export interface Heading {
  readonly depth: number;
  readonly slug: string;
  readonly text: string;
}

export interface Rendered {
  /** The page without its title. */
  readonly html: string;
  readonly headings: readonly Heading[];
  /** The text of the first paragraph. */
  readonly summary: string;
}

export interface RenderOptions {
  /** Returns the address for a link or a picture, or undefined to show only the link's text. */
  readonly resolve: (href: string) => string | undefined;
  /** How much the words of headings count in the search, from 0 to 10. */
  readonly headingWeight?: number;
  /** Whether only headings that end with `{#anchor}` have anchors, as in the API reference. */
  readonly hasOwnAnchors?: boolean;
}

/** What `render` notes in the `meta` of a heading's first token. */
type Anchor = { readonly slug: string | undefined; readonly isTitle: boolean };

/** `render` passes its options to the rules as part of markdown-it's environment. */
const optionsOf = (env: Env | undefined): RenderOptions => env!.options as RenderOptions;

const parser = new MarkdownIt({ html: true, linkify: true });
parser.linkify.set({ fuzzyLink: false, fuzzyEmail: false });
export const escapeHtml: (text: string) => string = parser.utils.escapeHtml;
const { rules } = parser.renderer;

// The colours are variables in site/style.css, so that the same HTML serves the light and the dark theme.
const theme = createCssVariablesTheme({ name: "site", variablePrefix: "--code-" });
const highlighter = await createHighlighter({ themes: [theme], langs: [] });

/** The words after a fence's language are for tools/e2e/doc-examples. Only `file=NAME` is shown. */
const languageOf = (fence: Token): string => fence.info.trim().split(/\s+/)[0]!;

rules.fence = (tokens, index) => {
  const fence = tokens[index]!;
  const lang = languageOf(fence) in bundledLanguages ? languageOf(fence) : "text";
  const file = /\sfile=(\S+)/.exec(fence.info)?.[1];
  const code = highlighter.codeToHtml(fence.content.trimEnd(), { lang, theme: "site", tokenizeTimeLimit: 0 });
  const title = file ? `<figcaption>${escapeHtml(file)}</figcaption>` : "";
  return `<figure class="code not-content">${title}${code}</figure>\n`;
};
const plainImage = rules.image!;
/** A picture links to its file, so that a tap opens it in full size. */
rules.image = (tokens, index, ...rest) => {
  const image = plainImage(tokens, index, ...rest);
  const lastLink = tokens.slice(0, index).findLast(({ type }) => type.startsWith("link_"));
  const address = String(tokens[index]!.attrGet("src"));
  if (lastLink?.type === "link_open" || address === "") return image;
  return `<a class="picture" href="${escapeHtml(address)}">${image}</a>`;
};
rules.table_open = () => '<div class="table" tabindex="0"><table>\n';
rules.table_close = () => "</table></div>\n";

const allowedTags = /^<\/?(a|b|br|code|details|div|em|i|img|kbd|p|strong|sub|summary|sup)(\s[^<>]*)?\/?>$/;

/** Keeps the tags that documents use, removes comments, and shows anything else, such as `<T>`, as text. */
rules.html_inline = rules.html_block = (tokens, index, _, env) =>
  tokens[index]!.content.replaceAll(/<!--[\s\S]*?-->|<[^<>]*>/g, (tag) => {
    if (tag.startsWith("<!--")) return "";
    if (!allowedTags.test(tag)) return escapeHtml(tag);
    return tag.replaceAll(/\b(src|href)="(.*?)"/g, (_, name: string, href: string) => {
      const address = optionsOf(env).resolve(href);
      return address === undefined ? "" : `${name}="${address}"`;
    });
  });

const textOf = (inline: Token): string =>
  (inline.children ?? [])
    .filter(({ type, content }) => type !== "image" && !(type === "html_inline" && allowedTags.test(content)))
    .map(({ type, content }) => (type === "softbreak" ? " " : content))
    .join("");

/** Marks cells with sentences, and gives each cell its column's name. On a phone, such tables are shown as lists. */
function labelCells(tokens: readonly Token[]): void {
  let columns: string[] = [];
  let column = 0;
  for (const [index, token] of tokens.entries()) {
    if (token.type === "table_open") columns = [];
    if (token.type === "tr_open") column = 0;
    if (token.type === "th_open") columns.push(textOf(tokens[index + 1]!));
    if (token.type !== "td_open") continue;
    if (column > 0 && columns.length > 2 && columns[column]) token.attrSet("data-column", columns[column]!);
    if (textOf(tokens[index + 1]!).length > 50) token.attrSet("class", "long");
    column++;
  }
}

function resolveLinks(inline: Token, resolve: RenderOptions["resolve"]): void {
  let isText = false;
  for (const token of inline.children ?? []) {
    if (token.type === "link_close") token.hidden = isText;
    if (token.type === "image") token.attrSet("src", resolve(String(token.attrGet("src"))) ?? "");
    if (token.type !== "link_open") continue;
    const address = resolve(String(token.attrGet("href")));
    isText = token.hidden = address === undefined;
    token.attrSet("href", address ?? "");
  }
}

/** Calls `resolve` for each link and picture in Markdown's own syntax. This is much faster than `render`. */
export function visitLinks(markdown: string, resolve: RenderOptions["resolve"]): void {
  for (const token of parser.parse(markdown, {})) resolveLinks(token, resolve);
}

// Pagefind replaces the weights of all headings in an element that has a weight, so each heading needs its own.
rules.heading_open = (tokens, index, _, env) => {
  const { headingWeight = 4 } = optionsOf(env);
  const { tag, meta } = tokens[index] as Token & { meta: Anchor };
  if (meta.isTitle) return `<span id="${meta.slug}"></span>`;
  if (meta.slug === undefined) return `<${tag} class="label" data-pagefind-ignore>`;
  return `<${tag} id="${meta.slug}" data-pagefind-weight="${headingWeight}">`;
};
rules.heading_close = (tokens, index) => {
  const { tag, meta } = tokens[index - 2] as Token & { meta: Anchor };
  if (meta.isTitle) return "";
  const anchor = `<a class="anchor" href="#${meta.slug}" aria-label="Link to this section"></a>`;
  return `${meta.slug === undefined ? "" : anchor}</${tag}>\n`;
};

export async function render(markdown: string, options: RenderOptions): Promise<Rendered> {
  const tokens = parser.parse(markdown, {});
  labelCells(tokens);
  const slugger = new Slugger();
  const headings: Heading[] = [];
  let hasTitle = false;
  for (const [index, token] of tokens.entries()) {
    if (token.type === "inline") resolveLinks(token, options.resolve);
    if (token.type === "fence" && languageOf(token) in bundledLanguages)
      if (!highlighter.getLoadedLanguages().includes(languageOf(token)))
        await highlighter.loadLanguage(languageOf(token) as keyof typeof bundledLanguages);
    if (token.type !== "heading_open") continue;

    const inline = tokens[index + 1]!;
    const own = options.hasOwnAnchors ? / \{#(.+)\}$/.exec(inline.content) : null;
    if (own) inline.children = parser.parseInline(inline.content.slice(0, own.index), {})[0]!.children;
    const depth = Number(token.tag.slice(1));
    const text = textOf(inline);
    const slug =
      own?.[1] ??
      (options.hasOwnAnchors ? (depth > 2 ? undefined : `all-${slugger.slug(text)}`) : slugger.slug(text));
    // Starlight shows the title.
    token.meta = { slug, isTitle: depth === 1 && !hasTitle };
    if (token.meta.isTitle) inline.children = [];
    else if (slug !== undefined) headings.push({ depth, slug, text });
    hasTitle ||= depth === 1;
  }
  const first = tokens.findIndex(({ type }) => type === "paragraph_open");
  const summary = first < 0 ? "" : textOf(tokens[first + 1]!);
  return { html: parser.renderer.render(tokens, parser.options, { options }), headings, summary };
}
