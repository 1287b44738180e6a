// Repeats the most important steps in Firefox, whose WebSockets and IndexedDB behave differently.
import { join } from "node:path";
import { firefox } from "@coterie/browser";
import { needs, temporaryFolder } from "@coterie/test-support";
import test from "ava";
import puppeteer, { type Page } from "puppeteer-core";
import { server } from "./server.ts";

const inFirefox = needs("Firefox", firefox, test);

const says = (page: Page, text: string): Promise<unknown> =>
  page.waitForFunction((text) => document.body.textContent!.includes(text), { timeout: 120_000 }, text);

async function add(page: Page, text: string): Promise<void> {
  // Only the front page gets keyboard input.
  await page.bringToFront();
  const items = await page.$$eval("ol > li", ({ length }) => length);
  await page.locator("::-p-text(Add something)").click();
  await page.waitForSelector(`ol > li:nth-child(${items + 1}) .cm-focused`, { timeout: 120_000 });
  await page.keyboard.type(text);
}

inFirefox("what is typed in Firefox is kept while the server is down, and through a reload", async (t) => {
  t.timeout(300_000);
  const folder = temporaryFolder(t);
  const { port, child } = await server(t, join(folder, "server"), 0);
  const browser = await puppeteer.launch({ browser: "firefox", executablePath: firefox!, headless: true });
  t.teardown(() => browser.close());
  const page = await browser.newPage();
  const errors: string[] = [];
  page.on("pageerror", (error) => {
    const { message } = error as Error;
    // Firefox reports every failed connection as an error.
    if (!message.includes("connection")) errors.push(message);
  });
  await page.goto(`http://127.0.0.1:${port}/`);
  await says(page, "saved");
  await add(page, "milk");
  await says(page, "saved");

  child.kill("SIGKILL");
  await says(page, "offline");
  await add(page, "salt");
  // The page is closed before the edit can be sent: the browser stores it.
  await says(page, "kept in this browser");
  await server(t, join(folder, "server"), port);
  await page.reload();
  await says(page, "saved");
  await page.waitForSelector("ol > li:nth-child(2)", { timeout: 120_000 });
  const items = await page.$$eval("ol > li .cm-line", (lines) =>
    lines.map((line) => line.textContent!.trim()),
  );
  t.deepEqual(items.sort(), ["milk", "salt"]);
  t.deepEqual(errors, []);
});
