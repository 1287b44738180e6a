// Real processes and a real browser: the auction, and the chat of the objects' documentation.
import { type ChildProcess, spawn } from "node:child_process";
import { mkdtemp, readFile, rm, symlink, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { chromium, chromiumFlags } from "@coterie/browser";
import { freePortRange, needs } from "@coterie/test-support";
import test, { type ExecutionContext } from "ava";
import { build } from "esbuild";
import { type Browser, chromium as browser } from "playwright-core";

const inBrowser = needs("Chromium", chromium, test.serial);
const app = join(import.meta.dirname, "..");
let running: Promise<Browser> | undefined;
test.before(() => {
  if (chromium) running = browser.launch({ executablePath: chromium, args: [...chromiumFlags] });
});
test.after.always(async () => (await running)?.close());

async function setting(t: ExecutionContext) {
  const folder = await mkdtemp(join(tmpdir(), "auction-"));
  const children: ChildProcess[] = [];
  const errors: Error[] = [];
  let output = "";
  t.teardown(async () => {
    for (const child of children) child.kill("SIGKILL");
    await rm(folder, { recursive: true, maxRetries: 10 });
  });
  function start(args: string[], env = {}) {
    const child = spawn(process.execPath, ["--conditions=@coterie/source", ...args], {
      cwd: folder,
      env: { ...process.env, ...env },
    });
    for (const stream of [child.stdout, child.stderr]) stream.on("data", (text) => (output += text));
    children.push(child);
    return child;
  }
  async function open(address: string) {
    while (!(await fetch(address).catch(() => undefined))) {
      if (children.some(({ exitCode }) => exitCode !== null)) throw new Error(output);
      await sleep(100);
    }
    const page = await (await running!).newPage();
    t.teardown(() => page.close());
    page.setDefaultTimeout(90_000);
    page.on("pageerror", (error) => errors.push(error));
    await page.goto(address);
    return page;
  }
  return { folder, port: await freePortRange(6), errors, start, open, output: () => output };
}

inBrowser("an auction goes on to its payment after the winner's process is killed", async (t) => {
  const { folder, port, errors, start, open, output } = await setting(t);
  start([join(app, "src/main.ts"), String(port), folder]);
  const [ada, bob] = await Promise.all([
    open(`http://127.0.0.1:${port}/?user=Ada`),
    open(`http://127.0.0.1:${port + 1}/?user=<i>Bob`),
  ]);
  await ada.getByText("In this room: <i>Bob, Ada").waitFor();
  await bob.getByLabel("Title").fill("A <b>clock</b>");
  await bob.getByLabel("Seconds").fill("5");
  // Ada bids as soon as she sees the lot, so that a busy machine cannot make her miss it.
  await ada.evaluate(() => {
    const observer = new MutationObserver(() => {
      const amount = document.querySelector<HTMLInputElement>("[name=amount]");
      if (!amount) return;
      observer.disconnect();
      amount.value = "120";
      amount.form!.requestSubmit();
    });
    observer.observe(document.body, { childList: true, subtree: true });
  });
  await bob.getByText("Start the auction").click();
  await bob.getByText("$120").waitFor();
  process.kill(Number(new RegExp(`:${port} is ready.* (\\d+)`).exec(output())![1]), "SIGKILL");
  await ada.getByRole("button", { name: "Pay" }).click();
  await bob.locator(".paid").waitFor();
  t.regex(
    String(await bob.locator("div.card").textContent()).trim(),
    /^A <b>clock<\/b>\s+Ada, \$120\s+paid$/,
  );
  t.deepEqual(errors, []);
});

inBrowser(
  "the documented chat has less than 60 lines, and keeps history and presence after a kill",
  async (t) => {
    const { folder, port, errors, start, open } = await setting(t);
    const docs = await readFile(join(app, "../../packages/services/objects/docs/browsers.md"), "utf8");
    const files = [...docs.matchAll(/```ts test=\S+\n\/\/ (\w+\.ts)\n(.*?)\n```/gs)];
    t.true(files.flatMap(([, , code]) => code!.split("\n")).length < 60);
    for (const [, name, code] of files)
      await writeFile(
        join(folder, name!),
        code!.replaceAll(/800([123])/g, (_, i) => `${port + Number(i) - 1}`),
      );
    await writeFile(join(folder, "package.json"), '{ "type": "module" }');
    await symlink(join(app, "node_modules"), join(folder, "node_modules"), "junction");
    const peers = [3, 4, 5].map((i) => `tcp://127.0.0.1:${port + i}`);
    const conditions = ["@coterie/source"];
    await build({
      absWorkingDir: folder,
      entryPoints: ["page.ts"],
      outfile: "page.js",
      bundle: true,
      conditions,
    });
    const [first] = peers.map((peer, i) =>
      start(["server.ts", String(port + i)], {
        COTERIE_SEEDS: peers.join(),
        COTERIE_FOUNDERS: "n0,n1,n2",
        COTERIE_ID: `n${i}`,
        COTERIE_DATA: `data/n${i}`,
        COTERIE_LISTEN: peer,
      }),
    );
    // All pages connect to the first process.
    const [ada, bob] = await Promise.all(
      ["ada", "bob"].map((user) => open(`http://127.0.0.1:${port}/?${user}`)),
    );
    const say = async (text: string) => {
      await ada!.locator("input").fill(text);
      await ada!.keyboard.press("Enter");
    };
    await ada!.getByText("Here: ada, bob").waitFor();
    await say("one");
    await bob!.getByText("ada: one").waitFor();
    first!.kill("SIGKILL");
    await bob!.close();
    await say("<b>two</b>");
    const cy = await open(`http://127.0.0.1:${port + 2}/?cy`);
    for (const page of [ada!, cy]) {
      await page.getByText("Here: ada, cy").waitFor();
      await page.getByText("two").waitFor();
      t.deepEqual(await page.locator("li").allInnerTexts(), ["ada: one", "ada: <b>two</b>"]);
    }
    t.deepEqual(errors, []);
  },
);
