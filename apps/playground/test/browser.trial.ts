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
import { needs } from "@coterie/test-support";
import test, { type ExecutionContext } from "ava";
import { type Locator, chromium as launcher, type Page } from "playwright-core";
import { buildPlayground } from "../src/build.ts";
import { catalog } from "../src/catalog.ts";
import { parseLink } from "../src/link.ts";
import { frameAt } from "../src/recording.ts";
import { record } from "../src/run/record.ts";
import { failure } from "./failing-suite.ts";
import { setupsOf } from "./setups.ts";

const inBrowser = needs("Chromium", chromium, test.serial);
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

/** By default the reader prefers reduced motion, so the page stands still. With motion, only `pass` moves its clock. */
async function open(
  t: ExecutionContext,
  address: string,
  width = 1_280,
  { hasMotion = false } = {},
): Promise<Page> {
  const page = await browser!.newPage({
    viewport: { width, height: 800 },
    hasTouch: width < 600,
    reducedMotion: hasMotion ? "no-preference" : "reduce",
  });
  if (hasMotion) await page.clock.pauseAt(Date.now() + 3_600_000);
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

async function pass(page: Page, ms: number): Promise<void> {
  for (let left = ms; left > 0; left -= 500) await page.clock.fastForward(Math.min(500, left));
}

const timeOf = async (page: Page): Promise<number> => Number(await page.getByRole("slider").inputValue());

const seek = (page: Page, at: number): Promise<void> => page.getByRole("slider").fill(String(Math.ceil(at)));

const hasFocus = (target: Locator): Promise<boolean> =>
  target.evaluate((element) => element === document.activeElement);

/** The nodes that are outside of the window, or behind something else. */
const hiddenNodes = (page: Page): Promise<(string | null)[]> =>
  page.locator(".node").evaluateAll((nodes) =>
    nodes.flatMap((node) => {
      const { x, y, width, height } = node.querySelector(".halo")!.getBoundingClientRect();
      return document.elementFromPoint(x + width / 2, y + height / 2)?.closest(".stage")
        ? []
        : [node.ariaLabel];
    }),
  );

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
    `the page ${name} moves when it opens, and each story has the same digest as in Node, fills its slider, and fits on a phone`,
    async (t) => {
      const page = await open(t, `${home}/${name}/`, 360, { hasMotion: true });
      const picture = await page.locator(".stages").innerHTML();
      await pass(page, 1_500);
      t.not(await page.locator(".stages").innerHTML(), picture);
      t.deepEqual(await hiddenNodes(page), []);
      const setups = await setupsOf(name);
      for (const [i, story] of setups.flatMap(({ stories }) => stories).entries()) {
        const { digest, recording } = await record(setups, { story: story.name });
        if (i > 0) await button(page, `${i + 1}. ${story.title}`).click();
        await page.getByText(recording.captions[0]!.text).waitFor();
        t.is(await page.locator("#digest").textContent(), digest, story.name);
        await page.getByRole("slider").press("End");
        await page.getByText(recording.captions.at(-1)!.text).waitFor();
        t.is(await timeOf(page), recording.captions.at(-1)!.at, story.name);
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
  await page.locator(".link.broken").first().waitFor();
  t.true(await hasFocus(button(page, `${leader}, leader`)));
  await page.keyboard.press("Enter");
  await press(page, "Write x");
  await page.locator(".logs .open", { hasText: "x=1" }).waitFor();
  await stepUntil(page, /leader of term [2-9]/);
  await press(page, new RegExp(`^${leader},`));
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

inBrowser(
  "with reduced motion, a story waits at each caption, where the reader drops a message",
  async (t) => {
    const page = await open(t, `${home}/paxos/`);
    t.is(await button(page, "Pause").count(), 0);
    await page.keyboard.press("Space");
    await page.getByText("Phase 1: n1 picks").waitFor();
    await button(page, "Play").waitFor();
    await press(page, "n1 → n3: prepare 1.n1");
    t.regex(await page.locator(".inspector pre").textContent(), /ballot: "1.n1"/);
    await press(page, "Drop");
    await page.locator(".inspector").getByText("dropped").waitFor();
    t.is(await page.locator(".transit li").count(), 3);
    await page.getByLabel("phase 1").uncheck();
    t.is(await page.locator(".stage .dot").count(), 0);
  },
);

inBrowser("the caption says that an action has left the story, and Undo returns to it", async (t) => {
  const page = await open(t, `${home}/paxos/#story=alone&at=20500`, 360);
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
  t.is(new URL(page.url()).hash, "#story=alone&at=20500");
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
    await page.keyboard.press("Escape");
  }
});

inBrowser(
  "a story leaves time to read each caption, stops at its end, and lets the reader play on",
  async (t) => {
    const page = await open(t, `${home}/paxos/`, 1_280, { hasMotion: true });
    const { captions, to } = (await record(await setupsOf("paxos"), {})).recording;
    for (const { text } of captions.slice(0, -1)) {
      let shownMs = 0;
      for (; shownMs < 20_000 && (await page.getByText(text).isVisible()); shownMs += 500)
        await pass(page, 500);
      t.true(shownMs > 50 * text.length && shownMs < 20_000, `${shownMs} ms for "${text}"`);
    }
    await pass(page, 5_000);
    const end = captions.at(-1)!.at;
    t.is(await timeOf(page), end);
    await button(page, "Play on").click();
    await pass(page, 1_000);
    await button(page, "Pause").click();
    await pass(page, 1_000);
    t.is(await timeOf(page), end + 1_000);
    t.is(await page.getByRole("slider").getAttribute("max"), String(to));
    await button(page, "Go to the start").click();
    t.is(await page.getByRole("slider").getAttribute("max"), String(end));
  },
);

inBrowser("a link to a moment stays there, and each message points to its receiver", async (t) => {
  const page = await open(t, `${home}/paxos/#story=alone&at=20500`, 1_280, { hasMotion: true });
  await pass(page, 1_000);
  t.is(await timeOf(page), 20_500);
  for (const id of ["n2", "n3", "n4", "n5"]) {
    const { x, y, width } = (await button(page, id).locator(".halo").boundingBox())!;
    // The tip of the arrowhead is on its own x-axis.
    const angle = await page
      .locator(".dot", { hasText: `n1 → ${id}` })
      .locator("path")
      .evaluate(
        (path: SVGPathElement, receiver) => {
          const seen = DOMPoint.fromPoint(receiver).matrixTransform(path.getScreenCTM()!.inverse());
          return Math.atan2(seen.y, seen.x);
        },
        { x: x + width / 2, y: y + width / 2 },
      );
    t.true(Math.abs(angle) < 0.2, `${id}: ${angle}`);
  }
});

inBrowser("the arc of an election timer runs out when its node asks for votes", async (t) => {
  const page = await open(t, `${home}/raft/`);
  const { recording } = await record(await setupsOf("raft"), {});
  const { from: id, sentAt } = recording.messages.find(({ topic }) => topic === "elections")!;
  const arc = button(page, new RegExp(`^${id},`)).locator(".node-timer");
  const left = async (): Promise<number> => Number.parseFloat((await arc.getAttribute("stroke-dasharray"))!);
  t.true((await left()) > 0.1);
  await seek(page, sentAt - 20);
  t.true((await left()) < 0.01);
  await page.getByRole("slider").press("End");
  t.is(frameAt(recording, await timeOf(page)).looks[id]!.role, "leader");
  t.deepEqual([await arc.count(), await page.locator(".node-timer").count()], [0, 4]);
});

inBrowser("on a phone, the top menu shows all pages, and a tap near a small node chooses it", async (t) => {
  const page = await open(t, `${home}/gossip/`, 360);
  t.true(await page.locator("nav").evaluate((nav) => nav.scrollWidth <= nav.clientWidth));
  t.deepEqual(await hiddenNodes(page), []);
  const node = page.locator(".node").first();
  const { x, y, width, height } = (await node.boundingBox())!;
  await page.touchscreen.tap(x + width / 2, y + height / 2 + 24);
  await page.getByRole("dialog").waitFor();
  t.is(await node.getAttribute("aria-expanded"), "true");
});

inBrowser("a new level of faults stops the old run, says so, and soon replaces Raft's leader", async (t) => {
  const page = await open(t, `${home}/raft/`, 1_280, { hasMotion: true });
  for (const level of ["network", "crashes"]) {
    await button(page, "Pause").waitFor();
    // Reads the page before the worker can answer.
    const meanwhile = await page
      .getByLabel("Random faults")
      .evaluate(async (select: HTMLSelectElement, value) => {
        select.value = value;
        select.dispatchEvent(new Event("change"));
        await Promise.resolve();
        return [
          document.getElementById("computing")!.hidden,
          /\bPause\b/.test(document.querySelector(".dock")!.innerHTML),
        ];
      }, level);
    t.deepEqual(meanwhile, [false, false]);
    await page.waitForURL(new RegExp(`faults=${level}`));
    t.true(await page.locator("#computing").isHidden());
    await seek(page, 34_000);
    t.regex((await page.locator(".node.leads").allTextContents()).join(), /term [2-9]/);
    if (await button(page, "Play").isVisible()) await button(page, "Play").click();
  }
});

inBrowser("on a phone, a node's actions open at the node, and the cluster stays in sight", async (t) => {
  const page = await open(t, `${home}/raft/`, 390, { hasMotion: true });
  const menu = page.getByRole("dialog");
  for (const node of await page.locator(".node").all()) {
    await node.tap();
    const [box, own] = [(await menu.boundingBox())!, (await node.boundingBox())!];
    t.true(box.x >= 0 && box.x + box.width <= 390);
    t.true(Math.max(box.y - own.y - own.height, own.y - box.y - box.height) < own.height);
    t.deepEqual(await hiddenNodes(page), []);
    t.is(await node.getAttribute("aria-expanded"), "true");
    t.true(await hasFocus(menu));
  }
  t.is(await button(page, "Pause").count(), 0);
  await button(page, "Crash").tap();
  await button(page, "n5, down").waitFor();
  await button(page, "Pause").waitFor();
  t.is(await page.evaluate(() => scrollY), 0);

  const waysToClose = [
    () => page.keyboard.press("Escape"),
    () => page.keyboard.press("ArrowRight"),
    () => button(page, "Close").tap(),
    () => page.locator(".caption p").tap(),
    () => button(page, "Details").tap(),
  ];
  for (const close of waysToClose) {
    await button(page, "n5, down").tap();
    await button(page, "Restart").waitFor();
    await close();
    t.is(await menu.count(), 0, String(close));
  }
  t.true(await hasFocus(page.locator(".inspector")));
});

inBrowser(
  "random faults are shown at the node and in the events, and their level survives an action",
  async (t) => {
    const page = await open(t, `${home}/raft/`);
    await page.getByLabel("Random faults").selectOption("disks");
    await page.waitForURL(/faults=disks/);
    const { recording, digest } = await record(await setupsOf("raft"), parseLink(new URL(page.url()).hash));
    const fault = recording.spans.find(({ label }) => /disk|write|sync/.test(label ?? ""))!;
    await seek(page, fault.from);
    const node = button(page, new RegExp(`^${fault.node},.*${fault.label}`));
    t.is(await node.locator(".node-fault text").textContent(), fault.label!);
    await page.getByLabel("Current faults").getByText(fault.text).waitFor();
    await page.locator(".events .fault").getByText(fault.text).waitFor();

    await node.click();
    await button(page, /^(Crash|Restart)$/).click();
    await page.waitForURL(/faults=disks.*actions=/);
    await button(page, "Undo").click();
    await page.getByText(digest).waitFor();
    await button(page, "New seed").click();
    await page.getByText(digest).waitFor({ state: "detached" });
    t.regex(page.url(), /faults=disks/);
    await button(page, /^1\. /).click();
    await page.waitForURL(/story=/);
    t.is(await page.getByLabel("Random faults").inputValue(), "none");
  },
);

inBrowser("a damaged link gives a message as text, and the page still works", async (t) => {
  const page = await open(t, `${home}/clocks/#actions=200:<b>bold</b>`);
  await page
    .getByRole("alert")
    .getByText('This link is damaged: the action "<b>bold</b>" is not possible')
    .waitFor();
  await button(page, /^ann,/).click();
  await button(page, "Work").click();
  await page.locator(".events").getByText("works: [1,0,0]").waitFor();
  t.is(await page.getByRole("alert").count(), 0);
});

inBrowser("the page of a failing simulation opens from a file, and its filter hides a channel", async (t) => {
  const file = join(folder, "failure.html");
  writeFileSync(file, await (await failure()).diagram());
  const page = await open(t, pathToFileURL(file).href, 1_280, { hasMotion: true });
  t.is(await button(page, "Pause").count(), 0);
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

inBrowser("Raft's election draws no traffic of clients, and hides the checks of the state", async (t) => {
  const page = await open(t, `${home}/raft/#story=election`);
  await button(page, "Caption 6").click();
  const messages = page.locator(".history .message");
  await messages.filter({ hasText: "append x=1" }).first().waitFor({ state: "attached" });
  const shown = await messages.count();
  await page.getByLabel("state checks").check();
  await messages.filter({ hasText: "reports on its state machine" }).first().waitFor({ state: "attached" });
  await page.getByLabel("state checks").uncheck();
  t.is(await messages.count(), shown);
  t.notRegex((await messages.allTextContents()).join(), /machine/);
});

inBrowser("on a phone, the verdict's first line is in view, and a tap shows all of it", async (t) => {
  const page = await open(t, `${home}/commit/#story=partition`, 360);
  await seek(page, 31_000);
  const isInView = (target: Locator): Promise<boolean> =>
    target.evaluate((element) => {
      const { x, y, width, height } = element.getBoundingClientRect();
      return element.contains(document.elementFromPoint(x + width / 2, y + height / 2));
    });
  const brief = button(page, /^✗ Textbook 3PC is not atomic/);
  t.true(await isInView(brief));
  await brief.tap();
  t.true(await isInView(page.locator(".verdict")));
});
