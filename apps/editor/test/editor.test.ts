import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { chromium, chromiumFlags } from "@coterie/browser";
import { needs } from "@coterie/test-support";
import anyTest, { type TestFn } from "ava";
import { type BrowserContext, chromium as browser, type Page } from "playwright-core";
import { type EditorServer, serveEditor } from "../src/server.ts";

interface Context {
  readonly server: EditorServer;
  readonly folder: string;
  readonly browser: BrowserContext;
}

const test = anyTest as TestFn<Context>;
const inBrowser = needs("Chromium", chromium, test.serial);
if (chromium === undefined)
  console.error(
    "\n*** NO BROWSER FOUND: the demo page is NOT tested. Install chromium, or name one in CHROMIUM. ***\n",
  );

test("the page is a single file that loads no others", async (t) => {
  await using server = await serveEditor(0);
  const response = await fetch(server.address);
  const html = await response.text();
  t.is(response.status, 200);
  t.regex(response.headers.get("content-security-policy")!, /default-src 'none'/);
  t.notRegex(html, /<(script|link|img)[^>]+(src|href)="(?!data:)/);
  t.is((await fetch(new URL("/other", server.address))).status, 404);
});

const executablePath = chromium;
if (executablePath !== undefined) {
  test.before(async (t) => {
    const folder = await mkdtemp(join(tmpdir(), "editor-"));
    const context = await browser.launchPersistentContext(folder, {
      executablePath,
      args: [...chromiumFlags],
      viewport: { width: 1280, height: 760 },
    });
    // The machine may be busy.
    context.setDefaultTimeout(120_000);
    t.context = { server: await serveEditor(0), folder, browser: context };
  });
  test.after.always(async ({ context }) => {
    await context.browser?.close();
    await context.server?.[Symbol.asyncDispose]();
    if (context.folder) await rm(context.folder, { recursive: true, force: true });
  });
}

const editorOf = (page: Page, side: string) => page.locator(`#${side} .cm-content`);
const textOf = async (page: Page, side: string): Promise<string> =>
  (await page.locator(`#${side} .cm-line`).allInnerTexts()).map((line) => line.replace(/\n$/, "")).join("\n");

/** Opens the page, empties both texts and waits until both are. */
async function open({ server, browser: context }: Context): Promise<Page> {
  const page = await context.newPage();
  await page.goto(server.address);
  await type(page, "left", "ControlOrMeta+a", "Delete");
  await page.waitForFunction(() =>
    [...document.querySelectorAll(".cm-line")].every((line) => line.textContent === ""),
  );
  return page;
}

/** Presses each key, or inserts it as text if it is not the name of a key. */
async function type(page: Page, side: string, ...keys: readonly string[]): Promise<void> {
  await editorOf(page, side).focus();
  for (const key of keys) {
    if (/^([A-Z]\w+|ControlOrMeta\+\w)$/.test(key)) await page.keyboard.press(key);
    // As a whole: text typed letter by letter may correctly be mixed with the other side's letters.
    else await page.keyboard.insertText(key);
  }
}

async function untilTogether(page: Page): Promise<void> {
  // The label follows the last keystroke in the next frame.
  await page.evaluate(() => new Promise(requestAnimationFrame));
  await page.waitForFunction(() => {
    const [left, right] = ["left", "right"].map((side) =>
      [...document.querySelectorAll(`#${side} .cm-line`)].map((line) => line.firstChild?.textContent ?? ""),
    );
    return (
      document.getElementById("state")!.textContent === "together" &&
      left!.length === right!.length &&
      left!.length > 0
    );
  });
}

inBrowser("each side sees the other's text and caret", async (t) => {
  const page = await open(t.context);
  await type(page, "left", "hello");
  await page.waitForFunction(() =>
    document.querySelector("#right .cm-content")!.textContent!.startsWith("hello"),
  );
  await type(page, "right", "End", " world");
  await page.waitForFunction(() =>
    document.querySelector("#left .cm-content")!.textContent!.includes("hello world"),
  );
  await page.locator("#left .cm-othersCaret[data-name=Right]").waitFor();
  await page.locator("#right .cm-othersCaret[data-name=Left]").waitFor();
  t.is(await page.locator("#right .cm-othersCaret[data-name=Right]").count(), 0, "no caret of its own");
  await page.close();
});

inBrowser("edits made while the link is cut are merged when it heals", async (t) => {
  const page = await open(t.context);
  await type(page, "left", "shared");
  await page.waitForFunction(() =>
    document.querySelector("#right .cm-content")!.textContent!.startsWith("shared"),
  );
  await page.getByRole("button", { name: "Cut the link" }).click();
  await type(page, "left", "End", " by left 😀");
  await type(page, "right", "Home", "right's ");
  await page.waitForFunction(() => document.getElementById("state")!.textContent === "apart");
  t.is(await textOf(page, "left"), "shared by left 😀");
  t.is(await textOf(page, "right"), "right's shared");
  await page.getByRole("button", { name: "Heal the link" }).click();
  await untilTogether(page);
  t.is(await textOf(page, "left"), "right's shared by left 😀");
  t.is(await textOf(page, "right"), "right's shared by left 😀");
  await page.close();
});

inBrowser("undo reverts only local edits", async (t) => {
  const page = await open(t.context);
  await type(page, "left", "a");
  await page.waitForFunction(() =>
    document.querySelector("#right .cm-content")!.textContent!.startsWith("a"),
  );
  await type(page, "right", "End", "b");
  await page.waitForFunction(() => document.querySelector("#left .cm-content")!.textContent!.includes("ab"));
  await type(page, "left", "ControlOrMeta+z");
  await page.waitForFunction(() =>
    document.querySelector("#right .cm-content")!.textContent!.startsWith("b"),
  );
  await untilTogether(page);
  t.is(await textOf(page, "left"), "b");
  await type(page, "left", "ControlOrMeta+y");
  await page.waitForFunction(() =>
    document.querySelector("#right .cm-content")!.textContent!.startsWith("ab"),
  );
  t.is(await textOf(page, "left"), "ab");
  await page.close();
});

inBrowser("all edits arrive over a link that loses half of the messages", async (t) => {
  const page = await open(t.context);
  await page.locator("#loss").fill("50");
  for (let at = 0; at < 5; at++) {
    await type(page, "left", "End", `a${at}`, "Enter");
    await type(page, "right", "Home", `b${at}`);
  }
  await untilTogether(page);
  const text = await textOf(page, "left");
  t.is(await textOf(page, "right"), text);
  for (let at = 0; at < 5; at++) {
    t.true(text.includes(`a${at}`));
    t.true(text.includes(`b${at}`));
  }
  await page.close();
});
