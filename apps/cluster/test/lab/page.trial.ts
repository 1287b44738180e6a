import { readFileSync } from "node:fs";
import { chromium, chromiumFlags } from "@coterie/browser";
import { needs, temporaryFolder } from "@coterie/test-support";
import test, { type ExecutionContext } from "ava";
import { chromium as browsers, type Page } from "playwright-core";
import { createBareServer } from "../../src/http/bare.ts";
import { start } from "../../src/lab/commands/start.ts";
import { docsRoute } from "../../src/lab/page-server/docs.ts";
import { consensus } from "../support/consensus.ts";
import { crawl } from "../support/crawl.ts";

const inBrowser = needs("Chromium", chromium, test.serial);
if (chromium === undefined)
  console.error(
    "\n*** NO BROWSER FOUND: the cluster's page is NOT tested. Install chromium, or name one in CHROMIUM. ***\n",
  );

/** A cluster as `coterie start` runs it. Resolves with the address of its first node. */
async function cluster(t: ExecutionContext): Promise<string> {
  const directory = temporaryFolder(t);
  const stop = new AbortController();
  const url = await new Promise<string>((resolve, reject) => {
    const say = (text: string): void => {
      const [, found] = /n1 .*(http:\/\/[\d.:]+)/.exec(text) ?? [];
      if (found) resolve(found);
    };
    const { signal } = stop;
    const running = start({
      nodes: 3,
      cluster: "shop",
      directory,
      port: 0,
      sockets: "mixed",
      consensus,
      say,
      signal,
    });
    running.catch(reject);
    t.teardown(async () => {
      stop.abort();
      await running;
    });
  });
  return url;
}

/** Waits until the page's first line names a leader other than `other` and so many answering nodes. Resolves with the leader. */
async function leader(page: Page, other: string, answering: number): Promise<string> {
  const pattern = `^(?!${other} )(n\\d) leads in (?:term|ballot) [\\d.]+ · ${answering} of 3`;
  const summary = page.locator(".summary").filter({ hasText: new RegExp(pattern) });
  return new RegExp(pattern).exec((await summary.textContent())!.trim())![1]!;
}

/** A page in a new browser, and the errors that it has reported so far. */
async function browse(t: ExecutionContext): Promise<{ page: Page; errors: readonly string[] }> {
  const browser = await browsers.launch({ executablePath: chromium!, args: [...chromiumFlags] });
  t.teardown(() => browser.close());
  // Animations are slow in a browser without a graphics card.
  const page = await browser.newPage({ reducedMotion: "reduce" });
  // The machine may be busy.
  page.setDefaultTimeout(60_000);
  const errors: string[] = [];
  page.on("console", (message) => message.type() === "error" && errors.push(message.text()));
  page.on("pageerror", (error) => errors.push(error.message));
  return { page, errors };
}

inBrowser("the page leads to each protocol of the README, and no link is dead", async (t) => {
  t.timeout(300_000);
  const { page, errors } = await browse(t);
  await page.goto(await cluster(t));
  const home = page.url();
  await leader(page, "none", 3);
  t.is(await page.locator("h1").textContent(), "Coterie");
  const sections = await page.locator("section[id]").all();
  t.true(sections.length >= 10);
  for (const section of sections)
    t.regex((await section.locator(".packages").textContent())!, /@coterie\/\w+\s+Playground\s+Manual/);
  const links = await page
    .locator("main a")
    .evaluateAll((all) => all.map((a) => (a as HTMLAnchorElement).href));
  const { paths, dead } = await crawl(home, ...links, `${home}playground`, `${home}playground/chord`);
  t.deepEqual(dead, []);
  t.true(paths.includes("/docs/guides/compose/") && paths.some((path) => path.endsWith(".png")));

  const readme = readFileSync(new URL("../../../../README.md", import.meta.url), "utf8");
  const names = /## Protocols\n.*?\n## /s.exec(readme)![0].match(/(?<=^\| \[)@coterie\/\w+/gm)!;
  t.true(names.length >= 8);
  const link = (name: string) => page.locator(".protocols").getByRole("link", { name });
  for (const [index, name] of names.entries()) {
    await page.setViewportSize({ width: index % 2 ? 1280 : 360, height: 740 });
    if (name === "@coterie/transport") await link(`Manual of ${name}`).click();
    else {
      await link(`Playground of ${name}`).click();
      // The player draws once its worker has run the protocol.
      await page.locator("#player svg").first().waitFor();
      await page.getByRole("link", { name }).click();
    }
    await page.getByRole("heading", { name, level: 1 }).waitFor();
    t.true(await page.evaluate(() => document.documentElement.scrollWidth <= innerWidth), name);
    await page.goto(home);
  }
  t.deepEqual(errors, []);
});

inBrowser("the text and the ring show that they are loading, until their modules arrive", async (t) => {
  t.timeout(120_000);
  const { page, errors } = await browse(t);
  const arrival = Promise.withResolvers<void>();
  await page.route(/\/(pad|ring)\.[jt]s$/, (route) => arrival.promise.then(() => route.continue()));
  await page.goto(await cluster(t));
  await leader(page, "none", 3);
  const loading = page.locator("section", { hasText: "Loading…" }).locator("h2");
  t.deepEqual(await loading.allTextContents(), ["A shared text", "Distribution of keys"]);

  arrival.resolve();
  await page.locator("#text .cm-content").first().waitFor();
  await page.locator("#ring svg").waitFor();
  t.deepEqual(await loading.allTextContents(), []);
  t.deepEqual(errors, []);
});

test("the manuals of an installation have no dead links, anchors or pictures", async (t) => {
  t.timeout(120_000);
  const server = createBareServer();
  t.teardown(() => server.close());
  docsRoute(server, undefined);
  for (const path of ["/", "/page/icon.svg", "/page/style.css"]) server.get(path, () => "");
  const { paths, dead } = await crawl(`${await server.listen({ host: "127.0.0.1", port: 0 })}/docs/`);
  t.deepEqual(dead, []);
  t.true(paths.length > 100);
});

inBrowser("the page injects faults by its buttons, and no written key is lost", async (t) => {
  t.timeout(240_000);
  const url = await cluster(t);
  const { page, errors } = await browse(t);
  const press = (name: string): Promise<void> => page.getByRole("button", { name, exact: true }).click();

  await page.goto(url);
  const first = await leader(page, "none", 3);
  t.is(await page.locator(".map .leads").count(), 1);
  t.is(await page.locator(".health.alive").count(), 3);
  t.deepEqual(await page.locator("td.sockets").allInnerTexts(), ["libzmq", "net", "libzmq"]);

  await press("Start a load");
  await page.getByLabel("key", { exact: true }).fill("a key");
  await page.getByLabel("value", { exact: true }).fill("<b>kept</b>");
  await press("Write");
  await page.locator(".keys").getByText("<b>kept</b>").waitFor();
  await press("Watch");

  const texts = page.locator(".pad .cm-content");
  await texts.first().fill("written here");
  await texts.nth(1).getByText("written here").waitFor();

  // Dragging a node out of the ring disconnects it from the others.
  await page.locator(".map").scrollIntoViewIfNeeded();
  const node = (await page.locator(".map .node", { hasText: first }).boundingBox())!;
  const ring = (await page.locator(".map").boundingBox())!;
  const [x, y] = [node.x + node.width / 2, node.y + node.height / 2];
  const [middleX, middleY] = [ring.x + ring.width / 2, ring.y + ring.height / 2];
  await page.mouse.move(x, y);
  await page.mouse.down();
  await page.mouse.move(middleX + (x - middleX) * 1.4, middleY + (y - middleY) * 1.4, { steps: 4 });
  await page.mouse.up();
  await page.locator(".link.broken").nth(1).waitFor();
  const second = await leader(page, first, 3);
  const led = page.locator(".elections > g").filter({ hasText: second });
  await led.locator(".phase.leader").first().waitFor();
  const link = [first, second].sort().join("–");
  await page.getByRole("button", { name: `heal the link ${link}` }).press("Enter");
  await page.getByRole("button", { name: `cut the link ${link}` }).waitFor();
  await press("Heal all links");
  await page.locator(".link.broken").first().waitFor({ state: "detached" });
  await page.waitForFunction(() => document.querySelectorAll(".map .leader").length === 1);

  await press("Show me");
  await page
    .locator(".story")
    .getByText(/These messages have elected/)
    .waitFor();
  await page
    .locator(".said")
    .getByText("my vote is yours")
    .or(page.locator(".said").getByText("promised"))
    .first()
    .waitFor();
  await press("Add n4");
  await page.getByText(/\d+ % of all keys move/).waitFor();

  await page.locator(".story .linearizable").waitFor();
  t.regex(
    (await page.locator(".verdict").textContent()) ?? "",
    /[1-9][\d,]* calls, linearizable, at the end/,
  );
  await leader(page, "none", 3);
  await press("Look up");
  await page.locator(".outcome").getByText("a key is <b>kept</b>, at revision").waitFor();
  t.deepEqual(errors, []);

  // Without nodes, the page shows that it knows nothing.
  for (const id of ["n1", "n2", "n3"]) await press(`Kill ${id}`);
  await page.getByRole("heading", { name: "Keys: no node answers" }).waitFor();
  await page.locator(".keys").getByText("no answer yet").waitFor();
  await press("Write");
  await page.locator(".outcome .trouble").getByText("No node is running").waitFor();
});
