import { mkdir, readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import type { Page } from "playwright-core";
import { bundle, inBrowser, serveGuide } from "./browser-guide.ts";
import { openGuide, stopsCleanly } from "./guide.ts";

/** The entry point of Vite's template. */
const main = `
  import { StrictMode } from "react";
  import { createRoot } from "react-dom/client";
  import App from "./src/App.jsx";
  createRoot(document.getElementById("root")).render(<StrictMode><App /></StrictMode>);`;

async function applyDiff(file: string, diff: string): Promise<void> {
  const without = (sign: string) =>
    diff.replaceAll(new RegExp(`^[${sign}].*\n`, "gm"), "").replaceAll(/^./gm, "");
  await writeFile(file, (await readFile(file, "utf8")).replace(without("+"), without("-")));
}

async function add(page: Page, title: string): Promise<void> {
  await page.getByLabel("New item").fill(title);
  await page.getByText("Add").click();
}

inBrowser("shared list: two users edit together and offline, and only known users get in", async (t) => {
  const guide = await openGuide(t, "docs/guides/shared-list-in-react.md", ["3000"]);
  const shows = (page: Page, ...titles: string[]) =>
    guide.until(async () => {
      // Reads all fields in one step, because an item can disappear at any moment.
      const values = await page
        .getByLabel("Title")
        .evaluateAll((fields) => fields.map((field) => (field as HTMLInputElement).value));
      return `${values}` === `${titles}`;
    });
  const first = guide.run("node server.js");
  const open = await serveGuide(t, guide, main);
  await first.prints("listening");
  const [ada, bob] = await Promise.all([open(), open()]);
  await add(ada, "Milk");
  await shows(bob, "Milk");
  await bob.getByRole("checkbox").click();
  await ada.getByRole("checkbox", { checked: true }).waitFor();
  await bob.getByText("Saved").waitFor();

  await stopsCleanly(t, first);
  await ada.getByText("Offline").waitFor();
  await add(ada, "Tea");
  await bob.getByLabel("Title").fill("Oat Milk");
  const second = guide.run("node server.js");
  await second.prints("listening");
  await Promise.all([ada.reload(), bob.reload()]);
  for (const page of [ada, bob]) await shows(page, "Oat Milk", "Tea");
  await bob.getByText("Remove").first().click();
  await shows(ada, "Tea");
  await bob.getByText("Saved").waitFor();

  const [serverDiff, pageDiff, productionDiff] = guide.blocks.filter(({ language }) => language === "diff");
  await applyDiff(join(guide.folder, "server.js"), serverDiff!.code);
  await second.stop("SIGKILL");
  const third = guide.run("node server.js");
  await third.prints("listening");
  await ada.reload();
  await ada.getByRole("alert").waitFor();
  await applyDiff(join(guide.folder, "src/App.jsx"), pageDiff!.code);
  // This account has no copy in the browser, so the list comes from the server's disk.
  await ada.reload();
  t.true(await shows(ada, "Tea"));

  const dist = join(guide.folder, "dist");
  await mkdir(dist);
  await writeFile(join(dist, "main.js"), await bundle(guide, main));
  await writeFile(
    join(dist, "index.html"),
    '<div id="root"></div><script type="module" src="/main.js"></script>',
  );
  await applyDiff(join(guide.folder, "server.js"), productionDiff!.code);
  await third.stop("SIGKILL");
  await guide.run("node server.js").prints("listening");
  await bob.goto(guide.local("http://127.0.0.1:3000/"));
  t.true(await shows(bob, "Tea"));
});
