import { readFileSync } from "node:fs";
import { chromium, chromiumFlags } from "@coterie/browser";
import { needs, temporaryFolder } from "@coterie/test-support";
import test, { type ExecutionContext } from "ava";
import { chromium as browsers, type Locator, type Page } from "playwright-core";
import { createBareServer } from "../../src/http/bare.ts";
import { start } from "../../src/lab/commands/start.ts";
import { docsRoute } from "../../src/lab/page-server/docs.ts";
import type { ClusterTrace } from "../../src/lab/trace/event.ts";
import { consensus } from "../support/consensus.ts";
import { crawl } from "../support/crawl.ts";

const inBrowser = needs("Chromium", chromium, test.serial);
if (chromium === undefined)
  console.error(
    "\n*** NO BROWSER FOUND: the cluster's page is NOT tested. Install chromium, or name one in CHROMIUM. ***\n",
  );

/** A cluster as `coterie start` runs it. `url` is the address of its first node. */
async function launch(
  t: ExecutionContext,
  directory: string,
): Promise<{ url: string; stop: () => Promise<void> }> {
  const stopping = new AbortController();
  const url = Promise.withResolvers<string>();
  const say = (text: string): void => {
    const [, found] = /n1 .*(http:\/\/[\d.:]+)/.exec(text) ?? [];
    if (found) url.resolve(found);
  };
  const running = start({
    nodes: 3,
    cluster: "shop",
    directory,
    port: 0,
    sockets: "mixed",
    consensus,
    say,
    signal: stopping.signal,
  });
  running.catch(url.reject);
  const stop = async (): Promise<void> => {
    stopping.abort();
    await running;
  };
  t.teardown(stop);
  return { url: await url.promise, stop };
}

const cluster = async (t: ExecutionContext): Promise<string> => (await launch(t, temporaryFolder(t))).url;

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

/** Opens the page of a new cluster, and waits for its leader. */
async function visit(t: ExecutionContext) {
  t.timeout(300_000);
  const directory = temporaryFolder(t);
  let running = await launch(t, directory);
  const { page } = await browse(t);
  await page.goto(running.url);
  const first = await leader(page, "none", 3);
  const button = (name: string): Locator => page.getByRole("button", { name, exact: true });
  const press = (name: string): Promise<void> => button(name).click();
  const row = (id: string): Locator =>
    page.locator(".members tbody tr", { has: page.getByRole("rowheader", { name: id }) });
  return {
    page,
    first,
    button,
    press,
    row,
    stop: () => running.stop(),
    async restart(): Promise<void> {
      await running.stop();
      running = await launch(t, directory);
      await page.goto(running.url);
    },
    async write(key: string): Promise<string> {
      await page.getByLabel("key", { exact: true }).fill(key);
      await press("Write");
      return await page.locator(".outcome", { hasNotText: "Waiting" }).innerText();
    },
    async remove(id: string): Promise<void> {
      await press(`Kill ${id}`);
      page.once("dialog", (dialog) => dialog.accept());
      await press(`Remove ${id}`);
      await row(id).waitFor({ state: "detached" });
    },
  };
}

/** Waits until the page counts more transfers and more sums than it does now. Resolves with its sentence about them. */
async function moreTransfers(page: Page, more: number): Promise<string> {
  const counts = async (): Promise<{ text: string; moved: number; sums: number }> => {
    const text = await page.locator("#transactions .load p").innerText();
    const [moved, sums] = [/(\d+) transfer/, /checked (\d+)/].map((one) => Number(one.exec(text)?.[1] ?? 0));
    return { text, moved: moved!, sums: sums! };
  };
  const before = await counts();
  for (const end = Date.now() + 120_000; Date.now() < end; await page.waitForTimeout(100)) {
    const { text, moved, sums } = await counts();
    if (text.includes("MISSING") || (moved >= before.moved + more && sums >= before.sums + 2)) return text;
  }
  throw new Error(`The transfers have stalled: ${(await counts()).text}`);
}

inBrowser("the sum of the balances stays 0 when transfers start again on used accounts", async (t) => {
  const { page, press, button, restart } = await visit(t);
  const transfer = async (): Promise<void> => {
    await press("Start transfers");
    await button("Stop the transfers").waitFor();
    t.regex(await moreTransfers(page, 8), /was always 0\.00/);
    await press("Stop the transfers");
    await button("Start transfers").waitFor();
    // An earlier click in the same place would count as a double click.
    await page.reload();
  };
  await transfer();
  await transfer();
  await restart();
  await transfer();
});

inBrowser("transfers go on after a node is replaced and a first voter is killed", async (t) => {
  const { page, press, remove, row } = await visit(t);
  const added = page.waitForResponse(/lab\/add$/, { timeout: 120_000 });
  await press("Add a node");
  t.true((await added).ok());
  await press("Start transfers");
  await moreTransfers(page, 2);
  await remove("n3");
  await moreTransfers(page, 2);
  await press("Kill n1");
  await row("n1").locator(".badge.down").waitFor();
  t.regex(await moreTransfers(page, 6), /was always 0\.00/);
});

inBrowser("a double click on Delete spares the key that moves under the pointer", async (t) => {
  const { page, button, write } = await visit(t);
  for (const key of ["kept", "deleted"]) await write(key);
  const requests: string[] = [];
  page.on("request", (request) => request.method() === "DELETE" && requests.push(request.url()));
  await button("Delete deleted").click();
  await button("Delete deleted").waitFor({ state: "detached" });
  await button("Delete kept").hover();
  await page.mouse.down({ clickCount: 2 });
  await page.mouse.up({ clickCount: 2 });
  await write("later");
  await button("Delete later").waitFor();
  t.is(requests.length, 1);
  t.is(await button("Delete kept").count(), 1);
});

inBrowser(
  "a write goes to the majority when the leader is cut off, unless the form chooses a node",
  async (t) => {
    const { page, first, press, write } = await visit(t);
    await page.getByLabel("key", { exact: true }).fill("key");
    await Promise.all([page.waitForResponse(/lab\/cut/), press(`Cut off ${first}`)]);
    t.regex(await write("key"), new RegExp(`is written.* Answered by (?!${first})n\\d`));

    await page.locator(".entry select").selectOption(first);
    t.regex(await write("other"), new RegExp(`^(?!.*is written).* Answered by ${first}`));
    await Promise.all([page.waitForResponse(/lab\/kill/), press(`Kill ${first}`)]);
    t.is(await write("other"), `${first} does not answer now.`);
  },
);

inBrowser("the replay draws only known losses, and the keyboard reaches its messages", async (t) => {
  const { page, first, press, row } = await visit(t);
  const drawn = (to: string, arrival: string): Locator =>
    page.locator("#messages .message", { hasText: new RegExp(` to ${to}:.*\\(${arrival}\\)`) });
  await press(`Kill ${first}`);
  const second = await leader(page, first, 2);
  const voter = ["n1", "n2", "n3"].find((id) => id !== first && id !== second)!;
  await drawn(first, "not received").first().waitFor({ state: "attached" });

  // A killed node takes its record of the election with it.
  await press(`Kill ${voter}`);
  await row(voter).locator(".badge.down").waitFor();
  await press("The last election");
  await drawn(voter, "arrival unknown").first().waitFor({ state: "attached" });
  t.is(await drawn(voter, "not received").count(), 0);

  const messages = page.locator("#messages").getByRole("button", { name: / to n\d:/ });
  await page.locator("#messages input[type=range]").focus();
  for (const key of ["Tab", "ArrowRight", "Enter"]) await page.keyboard.press(key);
  t.regex((await messages.nth(1).getAttribute("class"))!, /\bsame\b/);
});

inBrowser("the replay invents no losses at a follower that has restarted", async (t) => {
  const { page, first, press, row } = await visit(t);
  const followers = ["n1", "n2", "n3"].filter((id) => id !== first);
  const trace = await page.request.get(`${page.url()}trace?kind=election`);
  const { events } = (await trace.json()) as ClusterTrace;
  const voter = events.findLast(({ isArrival, to }) => isArrival && followers.includes(to))!.to;
  await Promise.all([page.waitForResponse(/lab\/restart/), press(`Restart ${voter}`)]);
  await row(voter).locator(".badge.follower").waitFor();
  await page.reload();
  const titles = page.locator("#messages .message title", { hasText: ` to ${voter}:` });
  await titles.first().waitFor({ state: "attached" });
  const all = await titles.allTextContents();
  t.true(
    all.some((title) => title.endsWith("(arrival unknown)")),
    all.join(),
  );
  t.false(
    all.some((title) => title.endsWith("(not received)")),
    all.join(),
  );
});

inBrowser("the editor names the one node that has saved a text, and leaves a removed node", async (t) => {
  const { page, press, row, stop } = await visit(t);
  const [one, other] = [page.locator(".pads > div").first(), page.locator(".pads > div").last()];
  await press("Cut off n3");
  await other.locator(".cm-content").fill("typed on n3");
  await other.getByText("saved on n3, which is cut off").waitFor();

  await press("Kill n3");
  const questions: string[] = [];
  page.once("dialog", (dialog) => questions.push(dialog.message()) && dialog.dismiss());
  let removals = 0;
  page.on("request", (request) => request.url().includes("lab/remove") && removals++);
  await press("Remove n3");
  t.regex(questions.join(), /Remove n3/);
  page.once("dialog", (dialog) => dialog.accept());
  await page.getByRole("button", { name: "Remove n3" }).press("Enter");
  await row("n3").waitFor({ state: "detached" });
  t.is(removals, 1);

  await other.getByText("saved on n2", { exact: true }).waitFor();
  t.is(await other.locator("select").inputValue(), "n2");
  await one.getByText("typed on n3").waitFor();
  t.is(await page.getByRole("button", { name: "Heal all links" }).count(), 0);

  await stop();
  await one.getByText("The server does not answer. Your edits are kept").waitFor();
});

inBrowser("a removed node stays off the page after a restart of the cluster", async (t) => {
  const { page, remove, restart } = await visit(t);
  await remove("n3");
  await restart();
  await page.locator(".summary", { hasText: "leads in" }).waitFor();
  t.deepEqual(await page.locator(".members tbody th").allInnerTexts(), ["n1", "n2"]);
});

inBrowser("a reload during Show me starts the killed leader again", async (t) => {
  const { page, press } = await visit(t);
  await press("Show me");
  await page.locator(".members .badge.down").waitFor();
  await page.reload();
  await leader(page, "none", 3);
  t.is(await page.locator(".members .badge.down").count(), 0);
});

inBrowser("killing a node that is starting is no error, and the map's labels are readable", async (t) => {
  const { page, press, row } = await visit(t);
  const sizes = await page
    .locator(".map text")
    .evaluateAll((all) =>
      all.map(
        (text) =>
          Number.parseFloat(getComputedStyle(text).fontSize) * (text as SVGTextElement).getScreenCTM()!.a,
      ),
    );
  t.true(Math.min(...sizes) >= 11, sizes.join());

  await press("Kill n3");
  await row("n3").locator(".badge.down").waitFor();
  const started = page.waitForResponse(/lab\/restart/);
  await press("Start n3");
  // On a fast machine, the node may be running by now.
  await row("n3").locator(".badge:not(.down)").waitFor();
  await press("Kill n3");
  t.true((await started).ok());
  await row("n3").locator(".badge.down").waitFor();
  t.is((await page.locator("[role=alert]").textContent())!.trim(), "");
});
