// The navigation. Add a new page of `docs` or a new app here; packages and their pages are found automatically.
import { posix } from "node:path";
import { catalog } from "@coterie/playground/catalog";
import type { Page } from "./pages.ts";

/** A page that is not made from Markdown. Starlight adds the base path. */
interface Link {
  readonly label: string;
  readonly link: string;
}

/** A page's slug, `@SLUG` for a package or an app with all its pages, `#GROUP` for a group of packages, a link or a submenu. */
type Item = string | Link | { readonly label: string; readonly items: readonly Item[] };

const group = (label: string, ...items: (Item | Item[])[]): Item => ({ label, items: items.flat() });
const within = (folder: string, names: string): string[] =>
  names.split(" ").map((name) => `${folder}/${name}`);

/** A new user reads the pages outside the submenus with these labels, in the menu's order. */
const lookUp = "Look up";
const reference = "Reference";
export const isLookedUp = (label: string): boolean => label === lookUp || label === reference;

const core = within("@packages", "host transport clocks crdt hashing gossip commit raft paxos");

const contents: readonly Item[] = [
  group(
    "Start",
    within("start", "overview quick-start installation choosing comparisons"),
    "apps/cluster",
    group(
      "Playground",
      catalog.map(({ name, title }) => ({ label: title, link: `/playground/${name}/` })),
    ),
  ),
  group(
    "Protocols",
    core,
    "concepts/quorums",
    within("guides", "state-machine connect-hosts compose run-your-stack transactions sharded-bank"),
    group(lookUp, "#protocols"),
  ),
  group(
    "Services",
    within("services", "quick-start comparisons deployment three-machines"),
    within("concepts", "writes errors leases"),
    group(
      lookUp,
      group(
        "Guides",
        within("guides", "cron-job background-jobs workflows deploying-changes clients"),
        within("guides", "queues locks configuration store"),
        within("guides", "shared-list-in-react collaborative-editor durable-objects testing"),
        "concepts/context",
      ),
      group("Frameworks and hosts", within("guides", "nestjs nextjs pm2 diskless-hosts")),
      group("Packages", "#services"),
      group("Documents", "#documents"),
    ),
  ),
  group(
    "Operations",
    within("operations", "production backup"),
    group(
      lookUp,
      within("operations", "upgrades security networks kubernetes monitoring tracing"),
      within("operations", "outages folders membership nodes troubleshooting known-issues"),
    ),
  ),
  group(
    reference,
    "api",
    within("reference", "command-line variables errors metrics limits platforms installation"),
    ["concepts/glossary", "formats", "benchmarks", "changelogs"],
    group("Compatible servers", "#servers", "conformance", "containers"),
    group(
      "Other packages",
      "@packages/coterie",
      group("Testing", "#testing"),
      group("Foundation", "#foundation"),
    ),
    group("Teaching and experiments", "teaching", "#teaching"),
    group(
      "Demos",
      "apps",
      "apps/playground",
      within("@apps", "cluster examples shop notes editor auction dynamo billing"),
    ),
  ),
  group(
    "Contributing",
    ["architecture", "contributing"],
    group(
      lookUp,
      ["conventions", "writing-tests", "test-techniques", "releasing", "internals", "security", "readme"],
      group("Tools", "tools", "apps/docs", "tools/*", "tools/e2e/*"),
    ),
  ),
];

/** An entry of Starlight's sidebar. */
export type Entry =
  | Link
  | { readonly label: string; readonly slug: string }
  | { readonly label: string; readonly collapsed: boolean; readonly items: readonly Entry[] };

/** The slug of the package or app to which a page belongs, such as `packages/raft`. */
export const ownerOf = ({ slug }: Page): string | undefined =>
  /^(?:packages|apps)\/[^/]+/.exec(slug.replace(/^api\//, "packages/"))?.[0];

/** The pages of a package: its README, its documents in the order in which the README links to them, and then the rest. */
function entriesOf(owner: string, pages: readonly Page[]): Entry[] {
  const own = pages.filter((page) => ownerOf(page) === owner);
  const { file: readmeFile = "", markdown: readme = "" } = own.find(({ slug }) => slug === owner) ?? {};
  const last = 2 * readme.length;
  const ranked = own.map(({ file, slug, title }): [number, Entry] => {
    if (slug === owner) return [-1, { label: "Overview", slug }];
    if (slug.startsWith("api/")) {
      const entry = slug.split("/").slice(2).join("/");
      return entry
        ? [last + 2, { label: `API: /${entry}`, slug }]
        : [last + 1, { label: "API reference", slug }];
    }
    if (file.endsWith("INTERNALS.md")) return [last + 3, { label: "Internals", slug }];
    if (file.endsWith("CHANGELOG.md")) return [last + 4, { label: "Changelog", slug }];
    const position = readme.lastIndexOf(`(${posix.relative(posix.dirname(readmeFile), file)}`);
    return [position < 0 ? last : position, { label: title, slug }];
  });
  return ranked.sort(([a], [b]) => a - b).map(([, entry]) => entry);
}

/** The README of a group of packages, and then its packages in the order in which the README lists them. The core has its own place. */
function itemsOfGroup(name: string, pages: readonly Page[]): Item[] {
  const readme = pages.find(({ slug }) => slug === `groups/${name}`)?.markdown ?? "";
  const positionOf = ({ file }: Page): number => readme.indexOf(`](${file.split("/")[2]})`);
  const packages = pages
    .filter(({ file }) => new RegExp(`^packages/${name}/[^/]+/README.md$`).test(file))
    .sort((a, b) => positionOf(a) - positionOf(b));
  return [`groups/${name}`, ...packages.map(({ slug }) => `@${slug}`).filter((item) => !core.includes(item))];
}

const labelOf = ({ slug, title }: Page): string =>
  slug === "readme"
    ? "README"
    : slug === "apps/cluster"
      ? "The demo"
      : slug.startsWith("groups/")
        ? "Packages in this group"
        : title;

export interface Menu {
  readonly sidebar: readonly Entry[];
  /** The files of the pages that are in no menu. */
  readonly unlisted: readonly string[];
  /** The items above that have no page. */
  readonly missing: readonly string[];
}

export function menuOf(pages: readonly Page[]): Menu {
  const missing: string[] = [];
  const expand = (item: Item): Entry[] => {
    if (typeof item !== "string") {
      if ("link" in item) return [item];
      const items = item.items.flatMap(expand);
      return items.length > 0 ? [{ label: item.label, collapsed: item.label !== "Start", items }] : [];
    }
    if (item.startsWith("#")) return itemsOfGroup(item.slice(1), pages).flatMap(expand);
    const found = item.startsWith("@")
      ? entriesOf(item.slice(1), pages)
      : pages
          .filter(({ slug }) => (item.endsWith("*") ? slug.startsWith(item.slice(0, -1)) : slug === item))
          .map((page) => ({ label: labelOf(page), slug: page.slug }));
    if (found.length === 0) missing.push(item);
    if (found.length === 0 || !item.startsWith("@")) return found;
    const [readme, ...rest] = found;
    const items = core.includes(item) ? [readme!, { label: lookUp, collapsed: false, items: rest }] : found;
    return [{ label: item.split("/")[1]!, collapsed: true, items }];
  };
  const sidebar = contents.flatMap(expand);
  const slugsOf = (entry: Entry): string[] =>
    "items" in entry ? entry.items.flatMap(slugsOf) : "slug" in entry ? [entry.slug] : [];
  const listed = new Set(["index", ...sidebar.flatMap(slugsOf)]);
  return {
    sidebar,
    missing,
    unlisted: pages.filter(({ slug }) => !listed.has(slug)).map(({ file }) => file),
  };
}
