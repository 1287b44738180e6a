import { chromium, chromiumFlags } from "@coterie/browser";
import { temporaryFolder } from "@coterie/test-support";
import test, { type ExecutionContext } from "ava";
import { chromium as browsers, type Page } from "playwright-core";
import { start } from "../../src/lab/commands/start.ts";
import { consensus } from "../consensus.ts";

const inBrowser = chromium === undefined ? test.skip : test;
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

inBrowser("the page injects faults by its buttons, and no written key is lost", async (t) => {
  t.timeout(240_000);
  const url = await cluster(t);
  const browser = await browsers.launch({ executablePath: chromium!, args: [...chromiumFlags] });
  t.teardown(() => browser.close());
  // Animations are slow in a browser without a graphics card.
  const page = await browser.newPage({ reducedMotion: "reduce" });
  // The machine may be busy.
  page.setDefaultTimeout(60_000);
  const errors: string[] = [];
  page.on("console", (message) => message.type() === "error" && errors.push(message.text()));
  page.on("pageerror", (error) => errors.push(error.message));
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
