import { mkdirSync, writeFileSync } from "node:fs";
import type { AddressInfo } from "node:net";
import { dirname, join } from "node:path";
import { temporaryFolder } from "@coterie/test-support";
import test, { type ExecutionContext } from "ava";
import { groups, packageFolders } from "../../../tools/launch/projects.mjs";
import { siteHash } from "../src/build.ts";
import { checkSite } from "../src/check.ts";
import { entryOf, excerptOf } from "../src/content.ts";
import { createLinks } from "../src/links.ts";
import { render } from "../src/markdown.ts";
import { type Entry, isLookedUp, menuOf } from "../src/menu.ts";
import { siteOnRequest } from "../src/on-request/site.ts";
import { listPages, pageOf, writtenPages } from "../src/pages.ts";
import { filesMatching, publishedPackages, read, repository } from "../src/repository.ts";
import { serveSite } from "../src/serve.ts";

const untitled: string[] = [];
const written = writtenPages((fault) => untitled.push(fault));
const pages = [...written, ...listPages(publishedPackages(), written)];
const rendered = (markdown: string) => render(markdown, { resolve: (href) => href });

function folderWith(t: ExecutionContext, files: Record<string, string>): string {
  const folder = temporaryFolder(t);
  for (const [file, text] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, file)), { recursive: true });
    writeFileSync(join(folder, file), text);
  }
  return folder;
}

test("the API reference has what authors of protocols need, and no plumbing", (t) => {
  const names = publishedPackages().flatMap(({ entries }) => entries.map(({ name }) => name));
  for (const name of ["host", "node-kit", "log-engine", "log-engine/contract", "objects/client"])
    t.true(names.includes(`@coterie/${name}`), name);
  t.notRegex(names.join(" "), /\/(internal|remote|face|leader)/);
});

test("every page has a title, and a file without one is reported and left out", (t) => {
  t.deepEqual(untitled, []);
  const faults: string[] = [];
  const found = writtenPages((fault) => faults.push(fault), ["apps/docs/tsconfig.json", "README.md"]);
  t.deepEqual(
    found.map(({ file }) => file),
    ["README.md"],
  );
  t.regex(faults.join(), /^apps\/docs\/tsconfig.json has no title/);
});

test("a picture links to its file, unless it is in a link", async (t) => {
  const { html } = await rendered("[![one](a.svg)](b.md) ![two](c.svg)");
  t.deepEqual(html.match(/href="[^"]*"/g), ['href="b.md"', 'href="c.svg"']);
});

test("every page is in the menu, and has its own address", (t) => {
  t.deepEqual(menuOf(pages).unlisted, [], "Add these pages to apps/docs/src/menu.ts.");
  t.is(new Set(pages.map(({ slug }) => slug)).size, pages.length);
  t.false(pages.some(({ file }) => file.includes("/test/")));
});

test("every item of the menu has a page", (t) => t.deepEqual(menuOf(pages).missing, []));

test("the menu has six entries, and shows the protocols directly after Start", (t) => {
  const { sidebar } = menuOf(pages);
  t.is(
    sidebar.map(({ label }) => label).join(" "),
    "Start Protocols Services Operations Reference Contributing",
  );
  t.regex(JSON.stringify(sidebar[1]), /"packages\/raft"/);
});

test("the pages that a new user reads have fewer than 26,500 words, as `wc -w` counts them", (t) => {
  const toRead = (entry: Entry): string[] => {
    if ("items" in entry) return isLookedUp(entry.label) ? [] : entry.items.flatMap(toRead);
    return "slug" in entry ? [entry.slug] : [];
  };
  const slugs = menuOf(pages).sidebar.flatMap(toRead);
  t.true(slugs.includes("packages/raft") && !slugs.includes("packages/raft/options"));
  const path = pages.filter(({ slug }) => slugs.includes(slug));
  const words = path.flatMap(({ markdown }) => markdown.match(/\S+/g)).length;
  t.log(`${words} words in ${path.length} pages`);
  t.true(words < 26_500, 'Shorten a page, or move it to a submenu "Look up".');
});

test("the README has at most 1,000 words, and each package's at most 900", (t) => {
  const wordsOf = (file: string): number => read(file).match(/\S+/g)!.length;
  t.true(wordsOf("README.md") <= 1_000);
  const readmes = [...packageFolders().values()].map((folder) => `${folder}/README.md`);
  t.deepEqual(
    readmes.filter((file) => wordsOf(file) > 900),
    [],
    "Move details to the package's folder `docs`.",
  );
});

test("every published package has a page, whose address does not name its group", (t) => {
  const slugs = pages.map(({ slug }) => slug);
  t.true(publishedPackages().length > 40);
  for (const { folder } of publishedPackages()) t.true(slugs.includes(`packages/${folder}`), folder);
});

test("the README of each group lists all its packages", (t) => {
  for (const [name, folder] of packageFolders())
    if (name !== "coterie")
      t.true(read(`${dirname(folder)}/README.md`).includes(`- [${name}](${name}): `), folder);
});

test("the index of the tools lists all their folders", (t) => {
  const names = new Set(filesMatching("tools/*/*.*").map((file) => file.split("/")[1]));
  t.true(names.has("launch"));
  for (const name of names) t.true(read("tools/README.md").includes(`- [${name}](${name}): `), name);
  for (const name of filesMatching("tools/e2e/*/package.json").map((file) => file.split("/")[2]))
    t.true(read("tools/README.md").includes(`- [${name}](e2e/${name}): `), name);
});

test("a new guide is reported, and a new package or a new page of a package is listed automatically", (t) => {
  const added = [
    "docs/guides/new.md",
    "packages/protocols/raft/docs/new.md",
    ...groups.map((group) => `packages/${group}/new-${group}/README.md`),
  ];
  const { unlisted } = menuOf([...pages, ...added.map((file) => pageOf(file, "# New"))]);
  t.deepEqual(
    unlisted.filter((file) => added.includes(file)),
    ["docs/guides/new.md"],
  );
});

test("headings have GitHub's anchors", async (t) => {
  const { headings, html } = await rendered(
    "# @coterie/raft\n## `put()` and `Map<K>`\n## What's new?\n## What's new?\n### A [link](x) & RAFT_LOST_DISK",
  );
  const slugs = ["put-and-mapk", "whats-new", "whats-new-1", "a-link--raft_lost_disk"];
  t.deepEqual(
    headings.map(({ slug }) => slug),
    slugs,
  );
  for (const slug of ["coterieraft", ...slugs]) t.true(html.includes(`id="${slug}"`), slug);
});

test("braces and type parameters stay text, and comments are hidden", async (t) => {
  const { html } = await rendered(
    "{{ name }} is a Promise<T>.<br><script>x</script>\n\n<T>\n\n<!-- options -->",
  );
  t.true(html.includes("{{ name }} is a Promise&lt;T&gt;.<br>&lt;script&gt;"));
  t.notRegex(html, /<T>|options/);
});

test("a fence with extra words is highlighted, and shows only its file's name", async (t) => {
  const { html } = await rendered(
    "```js continued with=shop file=schema.js\nconst a = 1;\n```\n```tson\n<a>\n```",
  );
  t.regex(html, /<figcaption>schema\.js<\/figcaption>.*--code-token-keyword\)">const</);
  t.notRegex(html, /continued|shop|<a>/);
});

test("links lead to pages, to copies of sources or to the repository", async (t) => {
  const from = "packages/services/store/README.md";
  const local = createLinks(pages, { base: "/x/" });
  t.is(local.resolve(from, "../../protocols/raft#options"), "/x/packages/raft/#options");
  t.is(local.resolve(from, "../../../apps/playground/README.md#raft"), "/x/playground/raft/");
  t.is(local.resolve("apps/playground/README.md", "#chord"), "/x/playground/chord/");
  t.is(local.resolve(from, "../../../docs/formats.md"), "/x/formats/");
  t.is(local.resolve(from, "src/index.ts"), "/x/files/packages/services/store/src/index.ts.txt");
  t.deepEqual([...local.copies.values()], ["packages/services/store/src/index.ts"]);
  const { html } = await render("[a](src) [b](none.md)", { resolve: (href) => local.resolve(from, href) });
  t.is(html, "<p>a b</p>\n");
  t.deepEqual(local.broken, [`${from}: none.md does not exist`]);

  const hosted = createLinks(pages, { base: "/", repository: "https://example.com/r" });
  t.is(
    hosted.resolve(from, "src/index.ts#L3"),
    "https://example.com/r/blob/HEAD/packages/services/store/src/index.ts#L3",
  );
  t.is(hosted.resolve(from, "src/"), "https://example.com/r/tree/HEAD/packages/services/store/src");
  t.is(
    hosted.resolve(from, "../../protocols/dht/docs/ring.svg"),
    "/files/packages/protocols/dht/docs/ring.svg",
  );
});

test("the home page begins as the README does: with the protocols, the transport and both ways in [slow]", async (t) => {
  t.deepEqual(excerptOf("# A\n\nAbout.\n\nTry it.\n\n## Services\n\nJobs.\n\n## Install\n\nx\n\n## More\n"), {
    about: "About.\n",
    introduction: "Try it.\n\n## Services\n\nJobs.\n",
  });
  const home = pages.find(({ slug }) => slug === "index")!;
  const { html, data } = await entryOf(home, { pages, links: createLinks(pages, { base: "/" }), base: "/" });
  const firstScreen = read("README.md").split("\n").slice(0, 30).join("\n");
  for (const name of ["vector clocks", "CRDTs", "hashing", "gossip", "commit", "Raft", "Paxos", "ZeroMQ"])
    t.true(firstScreen.includes(name) && String(data.description).includes(name), name);
  const text = html.replaceAll(/<[^>]+>/g, "");
  for (const name of ["compose", "openCluster()", "npm start", "npm test"])
    t.true(firstScreen.includes(name) && text.includes(name), name);
});

test("the check of a site finds broken links, anchors and pictures, and requests to other hosts", (t) => {
  const good = '<a href="/x/a/#b"></a><a href="a/"></a><a href="https://example.com"></a>';
  const bad =
    '<a href="/a/"></a><a href="a/#c"></a><img src="p.png"><script src="//example.com/s.js"></script>';
  const folder = folderWith(t, { "index.html": good + bad, "a/index.html": '<h2 id="b">' });
  t.deepEqual(checkSite(folder, "/x/"), [
    '/x/index.html: "/a/" does not exist',
    "/x/index.html: a/#c has no such anchor",
    '/x/index.html: "p.png" does not exist',
    "/x/index.html: loads //example.com/s.js from another site",
  ]);
});

test("the server serves the site's folder on loopback, and no other files", async (t) => {
  const folder = folderWith(t, {
    "site/index.html": "home",
    "site/a/index.html": "a",
    "site/404.html": "no",
    other: "",
  });
  const server = await serveSite(join(folder, "site"), "/docs/", 0);
  t.teardown(() => void server.close().closeAllConnections());
  const { address, port } = server.address() as AddressInfo;
  t.is(address, "127.0.0.1");
  const get = async (path: string) => {
    const response = await fetch(`http://${address}:${port}${path}`);
    return `${response.status} ${await response.text()}`;
  };
  t.is(await get("/"), "200 home");
  t.is(await get("/docs/a?b"), "200 a");
  for (const path of ["b/", "..%2fother", "%", "%00"]) t.is(await get(`/docs/${path}`), "404 no", path);
});

test("on request, the site has its pages and the files that they link to, and uses no outdated build [slow]", async (t) => {
  const withBuild = (hash: string) =>
    siteOnRequest(join(folderWith(t, { "site/changelogs/index.html": "built", "site.hash": hash }), "site"));
  const current = withBuild(siteHash({ base: "/docs/", repository }));
  t.is(String(await current("changelogs/index.html")), "built");
  const outdated = withBuild("other");
  t.regex(String(await outdated("changelogs/index.html")), /<h1>Changelogs/);
  t.regex(String(await outdated("files/LICENSE.txt")), /MIT/);
  for (const path of [
    "../site.hash",
    "files/../LICENSE.txt",
    "files/_git/config.txt",
    "../README.md",
    "playground/none/worker.js",
  ])
    t.is(await outdated(path), undefined, path);
});
