// Builds the whole site and uses it in Chromium. This takes too long for `npm test`, so `.ci/run --all` runs it.
import { mkdirSync, mkdtempSync, rmSync } from "node:fs";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { chromium, chromiumFlags } from "@coterie/browser";
import { needs } from "@coterie/test-support";
import test from "ava";
import { chromium as launcher } from "playwright-core";
import { buildSite } from "../src/build.ts";
import { apiSlugOf } from "../src/pages.ts";
import { publishedPackages, workFolder } from "../src/repository.ts";
import { serveSite } from "../src/serve.ts";

const base = "/some/path/";
mkdirSync(workFolder, { recursive: true });
const scratch = mkdtempSync(join(workFolder, "test-"));
const { folder, faults } = await buildSite(scratch, { base });
const server = await serveSite(folder, base, 0);
const home = `http://127.0.0.1:${(server.address() as AddressInfo).port}${base}`;

test.after.always(() => {
  server.close().closeAllConnections();
  rmSync(scratch, { recursive: true });
});

test("all links and anchors are valid, and all pages are in the menu", (t) => t.deepEqual(faults, []));

test("each entry point has an API page, to which its package's page links", async (t) => {
  for (const { folder, entries } of publishedPackages()) {
    const html = await (await fetch(`${home}packages/${folder}/`)).text();
    for (const { name } of entries) t.true(html.includes(`href="${base}${apiSlugOf(name)}/"`), name);
  }
});

needs(
  "Chromium",
  chromium,
  test,
)("navigation and search work without requests to other hosts", async (t) => {
  const browser = await launcher.launch({ executablePath: chromium!, args: [...chromiumFlags] });
  t.teardown(() => browser.close());
  const page = await browser.newPage();
  page.setDefaultTimeout(120_000);
  const problems: string[] = [];
  await page.context().route(
    (url) => !url.href.startsWith(home),
    (route) => {
      problems.push(`requested ${route.request().url()}`);
      return route.abort();
    },
  );
  page.on("console", (message) => message.type() === "error" && problems.push(message.text()));
  page.on("pageerror", (error) => problems.push(error.message));

  await page.goto(home);
  await page.getByRole("link", { name: "What Coterie is for", exact: true }).click();
  const menu = page.getByRole("navigation", { name: "Main" });
  for (const name of ["Services", "Look up", "Packages", "store"])
    await menu.getByText(name, { exact: true }).filter({ visible: true }).click();
  await page.getByRole("navigation", { name: "This package" }).getByText("API reference").click();
  await page.getByRole("heading", { name: "createStore()" }).waitFor();

  /** The first five pages that the search lists. */
  async function search(words: string): Promise<string[]> {
    await page.goto(home);
    await page.getByRole("button", { name: "Search" }).click();
    await page.getByPlaceholder("Search").fill(words);
    const links = page.locator(".pagefind-ui__result-inner > .pagefind-ui__result-title a");
    await links.first().waitFor();
    await page.locator(".pagefind-ui__loading").first().waitFor({ state: "detached" });
    const addresses = await links.evaluateAll((all) => all.map((link) => link.getAttribute("href")!));
    return addresses.map((address) => address.slice(base.length));
  }
  t.is((await search("RAFT_LOST_DISK"))[0], "reference/errors/");
  t.is((await search("backup"))[0], "operations/backup/");
  t.is((await search("cron"))[0], "guides/cron-job/");
  t.true((await search("createStore")).includes("api/store/"));
  t.is((await search("createRaft"))[0], "api/raft/");
  t.true((await search("add a Raft member")).slice(0, 4).includes("packages/raft/growing/"));
  t.not((await search("raft"))[0], "packages/raft/growing/");
  t.is(await page.locator(".pagefind-ui__result-tag").filter({ visible: true }).count(), 0);
  t.true((await search("electionTimeoutMs")).includes("packages/raft/options/"));

  await page.goto(`${home}start/overview/`);
  await menu.getByText("Playground", { exact: true }).first().click();
  await menu.getByRole("link", { name: "2PC and 3PC" }).click();
  await page.getByRole("button", { name: "Pause" }).waitFor();

  await page.setViewportSize({ width: 360, height: 740 });
  for (const path of ["", "benchmarks/", "packages/console/", "api/store/"]) {
    await page.goto(home + path);
    t.true(
      await page.evaluate(() => document.documentElement.scrollWidth <= innerWidth),
      `${path} is too wide`,
    );
  }
  await page.goto(`${home}concepts/writes/`);
  const drawing = page.locator('.picture img[src$=".svg"]').first();
  t.true(
    await drawing.evaluate((image: HTMLImageElement) => image.width >= Math.max(400, image.naturalWidth)),
  );
  t.true(await page.evaluate(() => document.documentElement.scrollWidth <= innerWidth));
  t.deepEqual(problems, []);
  await drawing.click({ position: { x: 50, y: 50 } });
  await page.waitForURL(/\.svg$/);
});
