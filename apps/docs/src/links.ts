// Turns the links of the Markdown files, which are paths in the repository, into addresses of the site.
import { statSync } from "node:fs";
import { join, posix } from "node:path";
import { catalog } from "@coterie/playground/catalog";
import type { Page } from "./pages.ts";
import { root } from "./repository.ts";

export interface LinkOptions {
  /** The path under which the site is served. It begins and ends with a slash. */
  readonly base: string;
  /** The repository's web address. Without it, the site has copies of the source files to which it links. */
  readonly repository?: string | undefined;
}

export interface Links {
  /** The address for a link in `file`. Undefined if the target has none, and the link must become plain text. */
  resolve(file: string, href: string): string | undefined;
  /** The files that the site must contain: the path in the repository for each path in the site. */
  readonly copies: ReadonlyMap<string, string>;
  /** Links to files that do not exist. */
  readonly broken: readonly string[];
}

export const addressOf = (base: string, slug: string): string =>
  slug === "index" ? base : `${base}${slug}/`;

/** On GitHub, a link to a section of this page leads to a few words. On the site, it leads to the running page. */
const playground = "apps/playground";

export function createLinks(pages: readonly Page[], { base, repository }: LinkOptions): Links {
  const slugs = new Map(pages.map(({ file, slug }) => [file, slug]));
  const copies = new Map<string, string>();
  const broken: string[] = [];

  function resolve(file: string, href: string): string | undefined {
    if (/^([a-z][a-z\d+.-]*:|\/\/)/i.test(href)) return href;
    if (href.startsWith("#") && slugs.get(file) !== playground) return href;
    const [, encoded = "", anchor = ""] = /^([^#?]*)[^#]*(#.*)?$/.exec(href)!;
    const target = decodeURIComponent(encoded);
    const path =
      target === ""
        ? file
        : posix.join(target.startsWith("/") ? "." : posix.dirname(file), target).replace(/\/$/, "");
    const slug = slugs.get(path) ?? slugs.get(posix.join(path, "README.md"));
    if (slug === playground && catalog.some(({ name }) => anchor === `#${name}`))
      return addressOf(base, `playground/${anchor.slice(1)}`);
    if (slug !== undefined) return addressOf(base, slug) + anchor;

    const found = path.startsWith("..") ? undefined : statSync(join(root, path), { throwIfNoEntry: false });
    if (found === undefined) {
      broken.push(`${file}: ${href} does not exist`);
      return undefined;
    }
    const isPicture = /\.(svg|png|jpe?g|gif|webp)$/.test(path);
    if (repository && !isPicture)
      return `${repository}/${found.isFile() ? "blob" : "tree"}/HEAD/${encodeURI(path)}${anchor}`;
    if (!found.isFile()) return undefined;
    // Browsers show `.txt` from any web server, and many servers hide names that begin with a dot.
    const copy = `files/${path.replaceAll(/(^|\/)\./g, "$1_")}${isPicture ? "" : ".txt"}`;
    copies.set(copy, path);
    return base + encodeURI(copy);
  }

  return { resolve, copies, broken };
}
