// Does in Chromium what a new operator does: finds the failed job of one customer among 10,000 failures, and reads its stack.
//
//   npm run nx -- browser @coterie/console
import assert from "node:assert/strict";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { openCluster } from "@coterie/cluster";
import { createConsole } from "../src/index.ts";
import { openStage } from "./stage.ts";

const count = 10_000;
const limitMs = 60_000;
const errors = ["The card has expired", "502 Bad Gateway", "Insufficient funds"];

function chargeCard({ input: { order } }: { readonly input: { readonly order: number } }): never {
  throw new Error(`${errors[order % errors.length]} (order ${100_000 + order})`);
}

const directory = await mkdtemp(join(tmpdir(), "coterie-console-"));
await using _ = { [Symbol.asyncDispose]: () => rm(directory, { recursive: true }) };
await using cluster = await openCluster({ id: "a", directory });
const tasks = await cluster.tasks();
await tasks.configure("charge", { attemptsMax: 1 });
await tasks.work("charge", chargeCard, { concurrency: 500, onError: () => {} });
for (let from = 0; from < count; from += 1_000) {
  const inputs = Array.from({ length: Math.min(1_000, count - from) }, (_, i) => ({
    order: from + i,
    // The search begins with the newest job, so the oldest one is the hardest to find.
    customer: { name: from + i === 0 ? "Grace Hopper" : `Customer ${from + i}`, country: "AT" },
  }));
  await tasks.addAll(inputs.map((input) => ({ name: "charge", input })));
  while ((await tasks.counts("charge")).failed < from + inputs.length) await sleep(20);
}

for (const javaScriptEnabled of [true, false]) {
  // A new console knows nothing of the search before.
  await using stage = await openStage(createConsole(cluster, { authorize: () => "write" }));
  const page = await stage.browser.newPage({ javaScriptEnabled });
  page.setDefaultTimeout(limitMs);
  const further = page.getByRole("link", { name: "Continue the search" });
  let clicks = 0;
  /** The script continues a search by itself. */
  const finish = async (): Promise<void> => {
    if (javaScriptEnabled) return further.waitFor({ state: "detached" });
    for (; (await further.count()) > 0; clicks++)
      await page.goto(new URL((await further.getAttribute("href"))!, page.url()).href);
  };
  const start = performance.now();
  await page.goto(stage.addressOf());
  await page.getByText("have failed for good in charge").click();
  await page.getByRole("searchbox").fill("grace hopper");
  await page.keyboard.press("Enter");
  await page.waitForURL(/search=grace/);
  await finish();
  assert.deepEqual(await page.locator("tbody th").allInnerTexts(), ["charge\u00a0#1"]);
  await page.getByRole("link", { name: "charge #1" }).press("Enter");
  await page.getByText("at chargeCard").first().waitFor();
  const tookMs = Math.round(performance.now() - start);
  console.log(
    `${javaScriptEnabled ? "With" : "Without"} the script: ${tookMs} ms, ${clicks} clicks to continue.`,
  );
  assert.ok(tookMs < limitMs);

  await page.goto(stage.addressOf("Errors of jobs"));
  await finish();
  const counts = await page.locator("tbody [data-label=jobs]").allInnerTexts();
  assert.equal(counts.length, errors.length);
  assert.equal(
    counts.reduce((sum, text) => sum + Number(text.replaceAll(",", "")), 0),
    count,
  );
  await page.close();
}
