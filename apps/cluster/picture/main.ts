// Makes the pictures in the READMEs: a cluster under load with a stopped node and a cut link, and the messages of the election.
//
//   npm run nx -- picture @coterie/demo
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { chromium, chromiumFlags } from "@coterie/browser";
import { chromium as browsers } from "playwright-core";
import { start } from "../src/lab/commands/start.ts";

const docs = join(import.meta.dirname, "../docs");
/** Longer than the replay of a scene. */
const replayMs = 11_000;
if (chromium === undefined)
  throw new Error("There is no browser: install chromium, or set CHROMIUM to the path of one.");

const directory = await mkdtemp(join(tmpdir(), "coterie-picture-"));
const stop = new AbortController();
const started = Promise.withResolvers<string>();
const running = start({
  nodes: 5,
  cluster: "demo",
  directory,
  port: 0,
  signal: stop.signal,
  say(text) {
    const [, address] = /Open (\S+) in a browser/.exec(text) ?? [];
    if (address) started.resolve(address);
  },
});
running.catch(started.reject);
const browser = await browsers.launch({ executablePath: chromium, args: [...chromiumFlags] });
try {
  const page = await browser.newPage({ viewport: { width: 1240, height: 1500 } });
  await page.goto(await started.promise);
  await page.getByRole("button", { name: "Start a load" }).click();
  await sleep(12_000);
  const leader = (await page.locator(".map .leads .id").textContent())!;
  await page.getByRole("button", { name: `Kill ${leader}` }).click();
  await sleep(8_000);
  await page.locator(".map .leads").waitFor();
  await page.locator(".link.whole").first().click();
  await page.mouse.move(0, 0);
  await sleep(12_000);
  await page.locator(".map .leads").waitFor();
  const bottom = await page.locator("#load").boundingBox();
  const clip = { x: 0, y: 0, width: 1240, height: Math.ceil(bottom!.y + bottom!.height + 8) };
  await page.screenshot({ path: join(docs, "page.png"), clip, fullPage: true });
  await page.getByRole("button", { name: "The last election" }).click();
  await sleep(replayMs);
  await page.locator("#messages").screenshot({ path: join(docs, "messages.png") });
  console.log(`wrote page.png and messages.png to ${docs}`);
} finally {
  await browser.close();
  stop.abort();
  await running;
  await rm(directory, { recursive: true, force: true });
}
