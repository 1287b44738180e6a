// Finds out in Chromium when a job became slow yesterday, as a new operator would. With a folder, also takes pictures.
//
//   node --conditions=@coterie/source browser/history.ts [FOLDER]
import assert from "node:assert/strict";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { openCluster } from "@coterie/cluster";
import { createConsole } from "../src/index.ts";
import { openStage } from "./stage.ts";

// The helper reaches into the sources of another package, which the type checker must not follow.
const { prepareHistory } = await import(new URL("../test/support/prepared-history.ts", import.meta.url).href);
const [pictures] = process.argv.slice(2);
const directory = mkdtempSync(join(tmpdir(), "console-"));
process.on("exit", () => rmSync(directory, { recursive: true }));
const yesterday: number = await prepareHistory(directory);
await using cluster = await openCluster({ id: "app-0", directory });
await using stage = await openStage(createConsole(cluster, { authorize: () => "write" }));

const screens = {
  light: { viewport: { width: 1280, height: 900 } },
  dark: { viewport: { width: 1280, height: 900 }, colorScheme: "dark" },
  phone: { viewport: { width: 360, height: 740 }, hasTouch: true, isMobile: true },
} as const;

for (const [name, screen] of Object.entries(screens)) {
  const page = await stage.browser.newPage({ ...screen, timezoneId: "Asia/Tokyo" });
  const errors: string[] = [];
  page.on("console", (line) => line.type() === "error" && errors.push(line.text()));
  const picture = async (step: string): Promise<unknown> =>
    pictures && page.screenshot({ path: join(pictures, `${name}-${step}.png`), fullPage: step !== "point" });
  await page.goto(stage.addressOf());
  await page.getByRole("link", { name: "History" }).click();
  await page.getByRole("link", { name: "Last 7 days" }).waitFor();
  await picture("hour");
  await page.getByRole("link", { name: "Last 7 days" }).click();
  const chart = page.locator("figure", { hasText: "Waiting time" });
  const date = new Date(yesterday).getUTCDate();
  await chart.getByText(new RegExp(`^Slow from \\w+ ${date} \\w+ 14:00 to 16:30 UTC`)).waitFor();
  await picture("week");

  await page.getByRole("combobox").selectOption("mails");
  await page.getByRole("button", { name: "Show" }).click();
  await page.getByText("The jobs named mails, as").waitFor();
  const step = chart.locator(".points g", { hasText: new RegExp(` ${date} \\w+ 15:00 to`) }).locator("rect");
  // On a phone, a step is narrower than a pixel.
  await (name === "phone" ? step.tap({ force: true }) : step.hover());
  const shown = await chart.locator(".points text:visible").allTextContents();
  assert.match(
    shown.join(" "),
    new RegExp(`^\\w+ ${date} \\w+ 1[45]:\\d+ to 1[56]:\\d+ UTC average [\\d.]+ s · max`),
  );
  await picture("point");
  assert.ok(await page.evaluate(() => document.documentElement.scrollWidth <= innerWidth), "the page fits");
  assert.deepEqual(errors, []);
  await page.close();
  console.log(`ok: the history shows when a job became slow (${name})`);
}
