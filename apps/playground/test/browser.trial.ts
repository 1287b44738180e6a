// Builds the playground, and uses it in Chromium.
import { once } from "node:events";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { readFile } from "node:fs/promises";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { extname, join } from "node:path";
import { pathToFileURL } from "node:url";
import { gzipSync } from "node:zlib";
import { chromium, chromiumFlags } from "@coterie/browser";
import test, { type ExecutionContext } from "ava";
import { chromium as launcher, type Page } from "playwright-core";
import { buildPlayground } from "../src/build.ts";
import { catalog } from "../src/catalog.ts";
import { parseLink } from "../src/link.ts";
import { record } from "../src/run/record.ts";
import { failure } from "./failing-suite.ts";
import { setupsOf } from "./setups.ts";

const inBrowser = chromium ? test.serial : test.serial.skip;
const folder = mkdtempSync(join(tmpdir(), "coterie-playground-"));
await buildPlayground(join(folder, "playground"));
const types: Record<string, string> = { ".html": "text/html", ".css": "text/css", ".js": "text/javascript" };
const server = createServer(async ({ url }, response) => {
  const file = join(folder, new URL(url!, "http://site").pathname.replace(/\/$/, "/index.html"));
  // The icon belongs to the site.
  const body = await readFile(file).catch(() => (url!.endsWith("favicon.svg") ? "" : undefined));
  response
    .writeHead(body === undefined ? 404 : 200, { "content-type": types[extname(file)] ?? "text/plain" })
    .end(body);
});
await once(server.listen(0, "127.0.0.1"), "listening");
const home = `http://127.0.0.1:${(server.address() as AddressInfo).port}/playground`;
const browser = chromium
  ? await launcher.launch({ executablePath: chromium, args: [...chromiumFlags] })
  : undefined;

test.after.always(async () => {
  await browser?.close();
  server.close().closeAllConnections();
  rmSync(folder, { recursive: true });
});

async function open(t: ExecutionContext, address: string, width = 1_280): Promise<Page> {
  const page = await browser!.newPage({ viewport: { width, height: 800 } });
  // The machine may be busy.
  page.setDefaultTimeout(60_000);
  const errors: string[] = [];
  page.on("console", (message) => message.type() === "error" && errors.push(message.text()));
  page.on("pageerror", (error) => errors.push(error.message));
  t.teardown(async () => {
    await page.close();
    if (errors.length > 0) throw new Error(errors.join("\n"));
  });
  await page.goto(address);
  await page.locator(".dock").waitFor();
  return page;
}

const button = (page: Page, name: string | RegExp) => page.getByRole("button", { name, exact: true });

/** Moves the focus to a button with the Tab key alone, and presses Enter. */
async function press(page: Page, name: string | RegExp): Promise<void> {
  const target = await button(page, name).first().elementHandle();
  for (let tabs = 0; !(await target!.evaluate((element) => element === document.activeElement)); tabs++) {
    if (tabs > 200) throw new Error(`Tab does not reach ${name}`);
    const isAhead = await target!.evaluate(
      (element) =>
        element.compareDocumentPosition(document.activeElement!) & Node.DOCUMENT_POSITION_PRECEDING,
    );
    await page.keyboard.press(isAhead ? "Tab" : "Shift+Tab");
  }
  await page.keyboard.press("Enter");
}

async function stepUntil(page: Page, event: RegExp): Promise<string> {
  for (let steps = 0; steps < 400; steps++) {
    const found = event.exec(await page.locator(".events").textContent());
    if (found) return found[1] ?? "";
    await page.keyboard.press("ArrowRight");
  }
  throw new Error(`No step led to ${event}`);
}

for (const { name } of catalog) {
  test(`the page ${name} has less than 300 KB of compressed script`, (t) => {
    const sizes = ["player.js", `${name}/worker.js`].map(
      (file) => gzipSync(readFileSync(join(folder, "playground", file))).length,
    );
    t.true(sizes[0]! + sizes[1]! < 300_000, String(sizes));
  });

  inBrowser(
    `each story of the page ${name} has the same digest as in Node, and fits on a phone`,
    async (t) => {
      const page = await open(t, `${home}/${name}/`, 360);
      t.log(`shown after ${Math.round(await page.evaluate(() => performance.now()))} ms`);
      const setups = await setupsOf(name);
      for (const [i, story] of setups.flatMap(({ stories }) => stories).entries()) {
        const { digest, recording } = await record(setups, { story: story.name });
        if (i > 0) await button(page, `${i + 1}. ${story.title}`).click();
        await page.getByText(recording.captions[0]!.text).waitFor();
        t.is(await page.locator("#digest").textContent(), digest, story.name);
        await page.getByRole("slider").press("End");
        await page.getByText(recording.captions.at(-1)!.text).waitFor();
        t.true(
          await page.evaluate(() => document.documentElement.scrollWidth <= innerWidth),
          `${story.name} is too wide`,
        );
      }
    },
  );
}

inBrowser("with the keyboard alone, a reader makes Raft discard an entry, and shares the run", async (t) => {
  const page = await open(t, `${home}/raft/`);
  await press(page, "Free play");
  await page.getByText("Try to make Raft discard").waitFor();
  const leader = await stepUntil(page, /(n\d) becomes the leader/);
  await press(page, `${leader}, leader`);
  await press(page, "Cut all links");
  await press(page, "Write x");
  await page.locator(".logs .open", { hasText: "x=1" }).waitFor();
  await stepUntil(page, /leader of term [2-9]/);
  await press(page, "Heal all links");
  await page.locator(".link.broken").first().waitFor({ state: "detached" });
  await stepUntil(page, new RegExp(`${leader} discards the uncommitted entry x=1`));
  t.is(await page.locator(".logs td", { hasText: "x=1" }).count(), 0);
  await page.keyboard.press("ArrowLeft");
  t.is(await page.locator(".logs td", { hasText: "x=1" }).count(), 1);

  await press(page, "Copy link");
  await page.getByRole("alert").getByText("link to this moment").waitFor();
  const shared = await open(t, page.url());
  for (const part of ["#digest", ".logs", ".events", ".transport time"])
    t.is(await shared.locator(part).textContent(), await page.locator(part).textContent(), part);
  const inNode = await record(await setupsOf("raft"), parseLink(new URL(page.url()).hash));
  t.is(await shared.locator("#digest").textContent(), inNode.digest);

  const cutOff = await open(t, page.url().replace(/,[^,]*$/, ""));
  await cutOff.getByRole("alert").getByText("differs from the one that was shared").waitFor();
});

inBrowser("a story plays to its next caption, where the reader opens a message and drops it", async (t) => {
  const page = await open(t, `${home}/paxos/`);
  await page.keyboard.press("Space");
  await page.getByText("Phase 1: n1 picks").waitFor();
  await button(page, "Continue").waitFor();
  await press(page, "n1 → n3: prepare 1.n1");
  t.regex(await page.locator(".inspector pre").textContent(), /ballot: "1.n1"/);
  await press(page, "Drop");
  await page.locator(".inspector").getByText("dropped").waitFor();
  t.is(await page.locator(".transit li").count(), 3);
  await page.getByLabel("phase 1").uncheck();
  t.is(await page.locator(".stage .dot").count(), 0);
});

inBrowser("the caption says that an action has left the story, and Undo returns to it", async (t) => {
  const page = await open(t, `${home}/paxos/#story=alone&at=600`, 360);
  const time = await page.locator(".transport time").textContent();
  await button(page, "n1 → n3: prepare 1.n1").click();
  await button(page, "Drop").click();
  await page.getByText('You have left the story "One proposer"').waitFor();
  await button(page, "n1 → n2: prepare 1.n1").click();
  await button(page, "Drop").click();
  await button(page, "n1 → n2: prepare 1.n1").waitFor({ state: "detached" });
  await button(page, "Go to the start").click();
  await page.getByText("a dropped message is dropped again").waitFor();

  await button(page, "Undo").click();
  await page.getByText("You have left the story").waitFor();
  t.is(await page.locator(".transit li").count(), 3);
  await button(page, "Undo").click();
  await page.getByText("Phase 1: n1 picks").waitFor();
  t.is(await page.locator(".transit li").count(), 4);
  t.is(await page.locator(".transport time").textContent(), time);
  t.is(new URL(page.url()).hash, "#story=alone&at=600");
  t.is(await button(page, "Undo").count(), 0);
});

inBrowser("a click opens each of the messages that travel together", async (t) => {
  const page = await open(t, `${home}/paxos/`);
  await button(page, "Caption 3").click();
  const dots = await page.locator(".dot", { hasText: "n1 → " }).all();
  t.is(dots.length, 8);
  for (const dot of dots) {
    await dot.click();
    const [, what] = (await dot.locator("title").textContent())!.split(": ");
    t.true((await page.locator(".inspector p").textContent())!.startsWith(what!), what);
  }
});

inBrowser("a damaged link gives a message as text, and the page still works", async (t) => {
  const page = await open(t, `${home}/clocks/#actions=200:<b>bold</b>`);
  await page
    .getByRole("alert")
    .getByText('This link is damaged: the action "<b>bold</b>" is not possible')
    .waitFor();
  await button(page, "Work").click();
  await page.locator(".events").getByText("works: [1,0,0]").waitFor();
  t.is(await page.getByRole("alert").count(), 0);
});

inBrowser("the page of a failing simulation opens from a file, and its filter hides a channel", async (t) => {
  const file = join(folder, "failure.html");
  writeFileSync(file, await (await failure()).diagram());
  const page = await open(t, pathToFileURL(file).href);
  await page.locator(".verdict.bad").getByText("not linearizable").waitFor();
  await page.getByRole("slider").press("End");
  t.true((await page.locator(".diagram .message").count()) > 5);
  await page.getByLabel("chatter").uncheck();
  t.deepEqual(
    (await page.locator(".diagram .message title").allTextContents()).filter((text) => !text.includes("key")),
    [],
  );

  await page.keyboard.press("Home");
  await stepUntil(page, /"op":"get"/);
  await press(page, /^n\d → n\d: \{"key"/);
  t.regex((await page.locator(".inspector pre").textContent())!, /note: "<\/script><b>bold<\/b>x{200}"/);
  t.is(await page.getByRole("button", { name: "Drop" }).count(), 0);
});
