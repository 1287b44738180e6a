// Takes pictures of every page of a sample cluster: light and dark, wide and on a phone.
//
//   npm run nx -- pictures @coterie/console [FOLDER]     default: out/console
//
// With AXE set to the path of axe-core's axe.min.js, it also lists the accessibility faults of each page.
import { mkdir, readFile } from "node:fs/promises";
import { resolve } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import type { Page } from "playwright-core";
import { createConsole } from "../src/index.ts";
import { openShop } from "./shop.ts";
import { openStage } from "./stage.ts";

const folder = resolve(process.argv[2] ?? `${import.meta.dirname}/../../../../out/console`);
const axe = process.env.AXE && (await readFile(process.env.AXE, "utf8"));
const wide = { width: 1_180, height: 720 };
const looks = {
  light: { viewport: wide, colorScheme: "light" },
  dark: { viewport: wide, colorScheme: "dark" },
  phone: { viewport: { width: 390, height: 780 }, colorScheme: "light", hasTouch: true },
} as const;
const panels = [
  "Failed jobs",
  "Errors of jobs",
  "All jobs",
  "Waiting jobs",
  "Delayed jobs",
  "Running jobs",
  "Schedules",
  "Runs",
  "Queues",
  "Messages",
  "History",
  "Locks",
  "Sessions",
  "Keys",
  "Documents",
  "Members",
  "Groups",
  "Done here",
];

async function take(page: Page, name: string): Promise<void> {
  const { height, overflow } = await page.evaluate(() => ({
    height: document.querySelector("main")!.getBoundingClientRect().bottom + 20,
    overflow: Math.max(
      ...[document.documentElement, ...document.querySelectorAll(".scroll")].map(
        (one) => one.scrollWidth - one.clientWidth,
      ),
    ),
  }));
  const clip = {
    x: 0,
    y: 0,
    width: page.viewportSize()!.width,
    height: Math.min(Math.max(height, name.endsWith("selection") ? 720 : 0), 1_200),
  };
  await page.screenshot({ path: `${folder}/${name}.png`, fullPage: true, clip });
  if (overflow > 0) console.log(`${name}: ${overflow} px too wide`);
  if (!axe) return;
  const faults = await page.evaluate(
    `${axe}; axe.run().then(({ violations }) => violations.map(({ id, nodes }) => id + " at " + nodes[0].target))`,
  );
  for (const fault of faults as string[]) console.log(`${name}: ${fault}`);
}

// The stacks in the pictures name no folder of this machine.
const root = new URL("../../../../", import.meta.url).href;
Error.prepareStackTrace = (error, frames) =>
  [error, ...frames.map((frame) => `    at ${String(frame).replace(root, "")}`)].join("\n");

await mkdir(folder, { recursive: true });
await using shop = await openShop();
await using stage = await openStage(
  createConsole(shop.nodes[0]!, { title: "Shop", authorize: () => "write" }),
);
const first = await stage.browser.newPage(looks.light);
await first.goto(stage.addressOf());
await shop.nodes[4]![Symbol.asyncDispose]();
// The first page draws its lines while it is open.
await sleep(20_000);
await take(first, "light-overview");
await first.close();
for (const [look, options] of Object.entries(looks)) {
  const page = await stage.browser.newPage(options);
  for (const panel of look === "light"
    ? panels
    : ["", "Failed jobs", "Errors of jobs", "Queues", "Keys", "Members"]) {
    await page.goto(stage.addressOf(panel, panel === "Messages" ? { within: "reminders" } : {}));
    if (panel === "Failed jobs") await page.locator("tbody summary").first().click();
    await take(page, `${look}-${panel.toLowerCase().replaceAll(" ", "-") || "overview"}`);
  }
  const jobs = {
    job: ["Failed jobs", "payments"],
    flow: ["Failed jobs", "resize"],
    running: ["Running jobs", "reports"],
  };
  for (const [name, [panel, within = ""]] of Object.entries(jobs)) {
    await page.goto(stage.addressOf(panel, { within }));
    await page.locator("tbody th a").first().click();
    await page.locator(".detail").waitFor();
    await take(page, `${look}-${name}`);
  }
  await page.goto(stage.addressOf("Runs", { item: "order/order-4812" }));
  await take(page, `${look}-run`);
  await page.goto(stage.addressOf("Delayed jobs"));
  await page.getByLabel("Select all").check();
  await take(page, `${look}-selection`);
  await page.getByRole("group").getByRole("button", { name: "Reschedule" }).click();
  await page.getByRole("dialog").waitFor();
  await take(page, `${look}-question`);
  await page.close();
}
console.log(`The pictures are in ${folder}.`);
