export interface Crawl {
  readonly paths: readonly string[];
  /** The links, anchors and pictures that lead nowhere. */
  readonly dead: readonly string[];
}

/** Follows all links from the given addresses, within their server. */
export async function crawl(...starts: string[]): Promise<Crawl> {
  const { origin } = new URL(starts[0]!);
  const sources = new Map(starts.map((start) => [start, "the start"]));
  const pages = new Map<string, string | undefined>();
  const dead: string[] = [];
  for (const [address, source] of sources) {
    const { pathname, hash } = new URL(address);
    if (!pages.has(pathname)) {
      const response = await fetch(origin + pathname, { headers: { accept: "text/html" } });
      const body = await response.text();
      const html = response.headers.get("content-type")?.startsWith("text/html") ? body : undefined;
      pages.set(pathname, html);
      if (!response.ok) dead.push(`${source}: ${pathname} answers ${response.status}`);
      for (const [, tag, href] of html?.matchAll(/<(a|img|link|script)\s[^>]*?\b(?:href|src)="([^"]*)"/g) ??
        []) {
        const target = new URL(href!, response.url);
        if (href === "" || (target.origin !== origin && tag !== "a"))
          dead.push(`${pathname} cannot load "${href}"`);
        else if (target.origin === origin && !sources.has(target.href)) sources.set(target.href, pathname);
      }
    }
    if (hash && pages.get(pathname)?.includes(` id="${decodeURIComponent(hash.slice(1))}"`) === false)
      dead.push(`${source}: ${pathname} has no anchor ${hash}`);
  }
  return { paths: [...pages.keys()], dead };
}
