// The written pages, with the content and the addresses of the built site.
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { entryOf } from "../content.ts";
import { addressOf, createLinks } from "../links.ts";
import { visitLinks } from "../markdown.ts";
import { menuOf } from "../menu.ts";
import { listPages, writtenPages } from "../pages.ts";
import { publishedPackages, read, root } from "../repository.ts";
import { layOut } from "./layout.ts";

export function manualOnRequest(base: string): (path: string) => Promise<Buffer | string | undefined> {
  const written = writtenPages();
  const pages = [...written, ...listPages(publishedPackages(), written).filter(({ slug }) => slug !== "api")];
  const byPath = new Map(pages.map((page) => [`${addressOf("", page.slug)}index.html`, page]));
  const links = createLinks(pages, { base });
  const { sidebar } = menuOf(pages);
  let hasAllLinks = false;

  /** Serves only files to which a page links. A bookmark may ask for one before its page has been rendered. */
  async function linkedFile(path: string): Promise<Buffer | undefined> {
    if (!links.copies.has(path) && !hasAllLinks) {
      for (const { file, markdown } of pages) visitLinks(markdown, (href) => links.resolve(file, href));
      hasAllLinks = true;
    }
    const file = links.copies.get(path);
    return file === undefined ? undefined : await readFile(join(root, file));
  }

  return async (path) => {
    if (path === "manual.css")
      return read("apps/docs/src/on-request/layout.css") + read("apps/docs/site/style.css");
    if (path === "manual.js") return read("apps/docs/site/page.js");
    if (path.startsWith("files/")) return await linkedFile(path);
    const page = byPath.get(path);
    return page && layOut(page, await entryOf(page, { pages, links, base }), sidebar, base);
  };
}
