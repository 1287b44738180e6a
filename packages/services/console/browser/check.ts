// Checks in Chromium what only a browser can show: refreshes that leave the user alone, double clicks, dialogs, the keyboard.
//
//   npm run nx -- browser @coterie/console
import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import { openCluster } from "@coterie/cluster";
import type { Page } from "playwright-core";
import { type ActionRecord, createConsole, type Panel } from "../src/index.ts";
import { openStage } from "./stage.ts";

const hostile = `<img src=x onerror="document.title='run'">"'</textarea>\n&amp;`;
let isDown = false;
let note = "short";
let ids = ["a", "b", "c"];
const own: Panel = {
  title: "Own",
  columns: ["name", "note"],
  async rows() {
    if (isDown) throw new Error("The database is down.");
    return { rows: ids.map((id) => ({ id, cells: [id, id === "a" ? note : ""] })) };
  },
  actions: [
    { label: "Touch", run: async () => "Touched." },
    {
      label: "Drop",
      async run([id]) {
        [ids, note] = [ids.filter((one) => one !== id), "much longer ".repeat(24)];
        return "Dropped.";
      },
    },
  ],
};

await using cluster = await openCluster({ id: "a", inMemory: true });
const [store, queues] = [await cluster.store(), await cluster.queues()];
const mails = await queues.open("mails", { attemptsMax: 1 });
for (let i = 0; i < 5; i++) {
  await mails.put({ input: hostile });
  await (await mails.get()).reject({ reason: hostile });
}
for (const key of ["m", "n", "o"]) await store.put(key, "1");
const done: ActionRecord[] = [];
await using stage = await openStage(
  createConsole(cluster, { authorize: () => "write", panels: [own], onAction: (one) => done.push(one) }),
);
const page = await stage.browser.newPage({ timezoneId: "Asia/Tokyo" });
const errors: string[] = [];
page.on("pageerror", (error) => errors.push(error.message));
page.on("console", (line) => /Content Security/.test(line.text()) && errors.push(line.text()));

const button = (name: string, on: Page = page) => on.getByRole("button", { name, exact: true });
const names = (): Promise<string[]> => page.locator("tbody tr:not(.gone) th").allInnerTexts();
const notice = (text: string) => page.getByRole("status").getByText(text).waitFor();

/** Resolves once the page has read the state again. */
async function refreshed(): Promise<void> {
  const request = await page.waitForRequest(
    (one) => one.resourceType() === "fetch" && one.method() === "GET",
  );
  await (await request.response())?.finished();
  await sleep(300);
}

async function check(title: string, work: () => Promise<void>): Promise<void> {
  await page.mouse.move(0, 0);
  done.length = 0;
  await work();
  assert.deepEqual(errors, []);
  console.log(`ok: ${title}`);
}

await check(
  "a failed job is two clicks from the first page, and a double click retries only that job",
  async () => {
    await page.goto(stage.addressOf());
    await page.getByText("5 jobs have failed for good in mails.").click();
    await button("Retry job 1").waitFor();
    assert.equal(await page.locator("main img").count(), 0);
    await button("Retry job 1").dblclick({ delay: 150 });
    await notice("1 job was queued again.");
    await refreshed();
    // The row is still under the pointer, so a slow second click hits no other job.
    await page.mouse.down();
    await page.mouse.up();
    await page.reload();
    assert.equal(done.length, 1);
    assert.equal((await mails.counts()).ready, 1);
  },
);

await check("rows are selected and retried by keyboard", async () => {
  await page.getByLabel("Select job 3").focus();
  for (const key of ["Space", "ArrowDown", "Space", "Enter", "Enter"]) await page.keyboard.press(key);
  await notice("2 jobs were queued again.");
  assert.equal(done[0]?.subject, "job 3, job 2");
});

await check("the last rows stay under the pointer when the list becomes empty", async () => {
  await button("Retry job 5").hover();
  const before = await button("Retry job 5").boundingBox();
  await queues.existing("mails.dead").purge();
  await refreshed();
  assert.deepEqual([await button("Retry job 5").boundingBox(), await names()], [before, []]);
  await page.mouse.move(0, 0);
  await page.getByText("No job has failed.").waitFor();
});

await check(
  "a refresh keeps the row under the pointer, the selection, the focus and typed text",
  async () => {
    await page.goto(stage.addressOf("Keys"));
    await button("Delete n").hover();
    const before = await button("Delete n").boundingBox();
    await store.put("a", "1");
    await store.delete("m");
    await refreshed();
    assert.deepEqual([await button("Delete n").boundingBox(), await names()], [before, ["n", "o"]]);
    await page.mouse.move(0, 0);
    await page.getByRole("searchbox").fill("half a wo");
    await refreshed();
    assert.deepEqual(await names(), ["a", "n", "o"]);
    await page.keyboard.type("rd");
    assert.equal(await page.getByRole("searchbox").inputValue(), "half a word");
    await page.getByLabel("Select o").check();
    await store.put("o", "2");
    await refreshed();
    await page.getByRole("group").getByRole("button", { name: "Delete" }).click();
    await page.getByRole("dialog").getByRole("button", { name: "Delete" }).click();
    await notice("Nothing was deleted");
    assert.equal((await store.get("o"))?.value, "2");
  },
);

await check("a cell that grows does not push away the row under the pointer", async () => {
  await page.goto(stage.addressOf("Own"));
  await button("Touch c").hover();
  const before = await button("Touch c").boundingBox();
  note = "much longer ".repeat(24);
  await refreshed();
  assert.deepEqual(await button("Touch c").boundingBox(), before);
});

await check("nor does it when the user has just removed that row", async () => {
  note = "short";
  await page.goto(stage.addressOf("Own"));
  await button("Drop c").hover();
  const before = await button("Drop c").boundingBox();
  await button("Drop c").click();
  await page.locator("tr.gone").waitFor();
  assert.deepEqual(await button("Drop c").boundingBox(), before);
  ids = ["a", "b", "c"];
  await page.reload();
});

await check("without an answer, the page says so and keeps its rows", async () => {
  isDown = true;
  await notice("The database is down.");
  assert.deepEqual(await names(), ["a", "b", "c"]);
  isDown = false;
  await page.getByText("The database is down.").waitFor({ state: "detached" });
});

await check("a value is changed exactly as typed, and the text survives a conflict", async () => {
  await store.put(hostile, `\n${hostile}`);
  await page.goto(stage.addressOf("Keys", { search: "<img" }));
  const change = page.getByRole("dialog").getByRole("button", { name: "Change" });
  await page.getByRole("button", { name: "Change" }).click();
  assert.equal(await page.getByRole("textbox", { name: "Value" }).inputValue(), `\n${hostile}`);
  await page.keyboard.press("Control+End");
  await page.keyboard.type("!");
  await change.click();
  await notice("The key was changed");
  assert.equal((await store.get(hostile))?.value, `\n${hostile}!`);
  await refreshed();
  await page.locator("tbody").getByRole("button", { name: "Change" }).click();
  await page.getByRole("textbox", { name: "Value" }).fill("mine");
  await store.put(hostile, "theirs");
  await change.click();
  await page.getByRole("alert").getByText("has changed").waitFor();
  assert.equal(await page.getByRole("textbox", { name: "Value" }).inputValue(), "mine");
  assert.equal(await page.title(), "Keys - Coterie");
});

await check("a time is entered in the browser's time zone", async () => {
  await page.goto(stage.addressOf("Waiting jobs"));
  await button("Reschedule job 1").click();
  const at = Math.floor(Date.now() / 60_000) * 60_000 + 86_400_000;
  await page
    .getByLabel("Not before (Asia/Tokyo)")
    .fill(new Date(at + 9 * 3_600_000).toISOString().slice(0, 16));
  await page.keyboard.press("Enter");
  await notice("1 job was rescheduled.");
  assert.equal(done[0]?.subject, `job 1 → ${new Date(at).toISOString()}`);
});

await check("the page of a job is live, keeps what the user has opened, and works by keyboard", async () => {
  const tasks = await cluster.tasks();
  await tasks.configure("charge", { attemptsMax: 1 });
  await using _ = await tasks.work(
    "charge",
    ({ attempt, progress, signal }) => {
      if (attempt === 1) throw new Error(hostile);
      progress(0.5);
      return new Promise((resolve) => signal.addEventListener("abort", resolve));
    },
    { onError: () => {} },
  );
  const id = await tasks.add("charge", hostile, { tags: [hostile] });
  await tasks.result(id).catch(() => {});
  await page.goto(stage.addressOf("All jobs", { item: String(id) }));
  await page.locator("summary", { hasText: "Attempt 1" }).press("Enter");
  await button("Retry").press("Enter");
  await page.getByText("50 %").waitFor();
  assert.equal(await page.locator("details[open]").count(), 1);
  assert.equal(await page.locator("main img").count(), 0);
  await button("Cancel").press("Enter");
  await page.getByRole("dialog").getByRole("button", { name: "Cancel" }).press("Enter");
  await page.locator(".heading").getByText("cancelled").waitFor();
});

await check("a filter has its time in the browser's time zone, and survives a refresh", async () => {
  await page.goto(stage.addressOf("All jobs"));
  await page.getByText("More filters").click();
  await page.getByLabel("Added since").fill("2020-01-02T09:00");
  await page.getByRole("combobox", { name: "State" }).selectOption("cancelled");
  await refreshed();
  await button("Search").click();
  await page.waitForURL(/filter\.since=2020-01-02T00%3A00/);
  await refreshed();
  assert.equal(await page.getByLabel("Added since").inputValue(), "2020-01-02T09:00");
  assert.deepEqual(await names(), ["charge\u00a0#6"]);
});

await check("long text does not make a page of jobs wider than a phone", async () => {
  const [tasks, long] = [await cluster.tasks(), "W".repeat(100)];
  await tasks.configure(long, { attemptsMax: 1 });
  await tasks.work(long, () => Promise.reject(new Error(long.repeat(9))), { onError: () => {} });
  const job = { name: long, input: long, key: long, tags: [long] };
  const { id, children } = await tasks.addFlow({ ...job, children: [job] });
  await tasks.result(id).catch(() => {});
  const phone = await stage.browser.newPage({ viewport: { width: 360, height: 740 } });
  const pages = [{ within: long }, { item: String(children[0]!.id) }].map((more) =>
    stage.addressOf("All jobs", more),
  );
  for (const address of [...pages, stage.addressOf("Failed jobs"), stage.addressOf("Errors of jobs")]) {
    await phone.goto(address);
    assert.ok(await phone.evaluate(() => document.documentElement.scrollWidth <= innerWidth), address);
  }
  await phone.close();
});

await check("without the script, a reload does not repeat an action", async () => {
  const plain = await stage.browser.newPage({ javaScriptEnabled: false });
  await plain.goto(stage.addressOf("Queues"));
  await button("Purge mails", plain).click();
  await button("Purge", plain).click();
  await plain.getByText("3 messages were deleted.").waitFor();
  await plain.reload();
  assert.equal(done.length, 1);
  await plain.close();
});

await check("a hidden page sends no requests", async () => {
  await page.evaluate(() => {
    Object.defineProperty(document, "hidden", { value: true });
    document.dispatchEvent(new Event("visibilitychange"));
  });
  await sleep(500);
  const before = stage.requests();
  await sleep(4_500);
  assert.equal(stage.requests(), before);
});
