// Two people in a real browser, with a server that is killed and a network that is cut.
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { chromium, chromiumFlags } from "@coterie/browser";
import test from "ava";
import { type Browser, type BrowserContext, chromium as browser, type Page } from "playwright-core";
import { connection, server } from "./server.ts";

const inBrowser = chromium === undefined ? test.skip : test;

let running: Promise<Browser> | undefined;
test.after.always(async () => (await running)?.close());

/** Another person's browser, with its own storage. All are in one process, because each process takes seconds to start. */
async function person(errors: string[]): Promise<BrowserContext> {
  running ??= browser.launch({ executablePath: chromium!, args: [...chromiumFlags] });
  const context = await (await running).newContext();
  context.setDefaultTimeout(120_000);
  context.on("weberror", (error) => errors.push(String(error.error())));
  return context;
}

async function opened(context: BrowserContext, address: string): Promise<Page> {
  const page = await context.newPage();
  await page.goto(address);
  await page.getByText("saved").waitFor();
  return page;
}

/** Trimmed, since the caret of another user adds white space. */
const texts = async (page: Page): Promise<string[]> =>
  (await page.locator("ol > li > .cm-editor .cm-line").allInnerTexts()).map((text) => text.trim());

async function add(page: Page, text: string): Promise<void> {
  await page.getByText("Add something").click();
  await page.locator("ol > li").last().locator(".cm-focused").waitFor();
  await page.keyboard.type(text);
}

/** Resolves once both pages show these items. */
async function bothShow(pages: readonly Page[], wanted: readonly string[]): Promise<void> {
  for (const page of pages)
    for (let tries = 0; ; tries++) {
      const shown = await texts(page);
      if (shown.sort().join() === [...wanted].sort().join()) break;
      if (tries > 300) throw new Error(`It shows ${JSON.stringify(shown)}, not ${JSON.stringify(wanted)}.`);
      await page.waitForTimeout(200);
    }
}

inBrowser("two people write through cuts and a killed server, and nothing typed is lost", async (t) => {
  t.timeout(300_000);
  const folder = await mkdtemp(join(tmpdir(), "notes-"));
  t.teardown(() => rm(folder, { recursive: true, force: true }));
  const errors: string[] = [];
  const { port, child } = await server(t, folder, 0);
  const [annsConnection, bobsConnection] = [await connection(t, port), await connection(t, port)];
  const [anns, bobs] = [await person(errors), await person(errors)];
  const [ann, bob] = [await opened(anns, annsConnection.address), await opened(bobs, bobsConnection.address)];

  await add(ann, "milk");
  await bothShow([ann, bob], ["milk"]);

  annsConnection.cut();
  await ann.getByText("offline").waitFor();
  await add(ann, "bread");
  await add(bob, "tea");
  annsConnection.heal();
  await bothShow([ann, bob], ["milk", "bread", "tea"]);

  child.kill("SIGKILL");
  await ann.getByText("offline").waitFor();
  await add(ann, "salt");
  // The tab is closed before the edit can be sent: the browser stores it.
  await ann.getByText("kept in this browser").waitFor();
  await ann.evaluate(() => navigator.serviceWorker.ready.then(() => {}));
  await ann.close();
  await add(bob, "soap");
  // The page and its list open without the server.
  const again = await anns.newPage();
  await again.goto(annsConnection.address);
  await bothShow([again], ["milk", "bread", "tea", "salt"]);
  await server(t, folder, port);
  await bothShow([again, bob], ["milk", "bread", "tea", "salt", "soap"]);
  await bob.locator("ol > li").first().getByRole("checkbox").check();
  await again.locator("li.done").waitFor();
  t.is((await texts(again)).length, 5);
  t.deepEqual(errors, []);
});

inBrowser("Enter, Backspace and pasted lists change items, and a silent server is noticed", async (t) => {
  t.timeout(300_000);
  const folder = await mkdtemp(join(tmpdir(), "notes-"));
  t.teardown(() => rm(folder, { recursive: true, force: true }));
  const errors: string[] = [];
  const { port, child } = await server(t, folder, 0);
  const page = await opened(await person(errors), `http://127.0.0.1:${port}/`);
  await add(page, "milk");
  await page.keyboard.press("Enter");
  await page.locator("ol > li").nth(1).locator(".cm-focused").waitFor();
  await page.keyboard.type("bread");
  await page.locator("ol > li").first().locator(".cm-content").click();
  await page.evaluate(() => {
    const clipboardData = new DataTransfer();
    clipboardData.setData("text/plain", " and honey\r\ntea\n\nsalt\n");
    document.activeElement!.dispatchEvent(new ClipboardEvent("paste", { clipboardData, bubbles: true }));
  });
  await bothShow([page], ["milk and honey", "tea", "salt", "bread"]);
  await page.locator("ol > li").nth(2).locator(".cm-focused").waitFor();
  await page.keyboard.press("Enter");
  await page.locator("ol > li").nth(3).locator(".cm-focused").waitFor();
  await page.getByText("saved · 4 left").waitFor();
  await page.keyboard.press("Backspace");
  await page.locator("ol > li").nth(2).locator(".cm-focused").waitFor();

  // A frozen server keeps its connections open.
  child.kill("SIGSTOP");
  await page.keyboard.type("s");
  await page.getByText("offline, kept in this browser").waitFor();
  child.kill("SIGCONT");
  await page.getByText("saved · 4 left").waitFor();
  await bothShow([page], ["milk and honey", "tea", "salts", "bread"]);
  t.deepEqual(errors, []);
});
