// Runs the cases of editor-page.ts in a browser and without one.
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import type { EditorView } from "@codemirror/view";
import { chromium, chromiumFlags } from "@coterie/browser";
import { needs } from "@coterie/test-support";
import anyTest, { type TestFn } from "ava";
import { build } from "esbuild";
import { type BrowserContext, chromium as browser, type Page } from "playwright-core";
import { cases, useEditors } from "./editor-page.ts";
import { HeadlessView } from "./headless.ts";
import "./extensions.cases.ts";
import "./forgetting.cases.ts";
import "./headless.cases.ts";
import "./line-ends.cases.ts";
import "./readers.cases.ts";

interface Context {
  readonly folder: string;
  readonly browser: BrowserContext;
  readonly page: Page;
}

const test = anyTest as TestFn<Context>;
const inBrowser = needs("Chromium", chromium, test.serial);

const executablePath = chromium;
if (executablePath !== undefined) {
  test.before(async (t) => {
    const { outputFiles } = await build({
      entryPoints: [fileURLToPath(new URL("editor-page.ts", import.meta.url))],
      bundle: true,
      write: false,
      format: "iife",
      conditions: ["@coterie/source"],
    });
    const folder = await mkdtemp(join(tmpdir(), "binding-"));
    const context = await browser.launchPersistentContext(folder, {
      executablePath,
      args: [...chromiumFlags],
    });
    context.setDefaultTimeout(120_000);
    const page = await context.newPage();
    await page.setContent("<!doctype html><body></body>");
    await page.addScriptTag({ content: outputFiles[0]!.text });
    t.context = { folder, browser: context, page };
  });
  test.after.always(async ({ context }) => {
    await context.browser?.close();
    if (context.folder) await rm(context.folder, { recursive: true, force: true });
  });
}

const titles: readonly [name: string, title: string][] = [
  ["lineEnds", "Windows and old Mac line ends are preserved, and edits land at the right position"],
  ["halves", "typing, pasting or removing half an emoji keeps editor and text equal"],
  ["listeners", "changes by a listener of the text are shown in the editor"],
  ["states", "an old editor state that is restored shows later changes"],
  ["refused", "the editor drops edits that the text rejects, and its filters cannot reject remote changes"],
  ["limited", "remote changes that the page keeps out of its editor stay in the text"],
  ["twoViews", "two editors of one text show the same content"],
  ["steps", "continuous typing is one undo step, and others' changes stay"],
  ["longText", "an edit in a long text reads only the characters around it"],
  ["inDocument", "editors of one document share one undo history with its other changes"],
  ["anything", "after random changes by the editor and others, editor and text are equal"],
];
/** The cases that also run in a browser. */
const usingTheDom = ["listeners", "states", "limited", "steps"];
useEditors(HeadlessView as unknown as typeof EditorView);
for (const [name, title] of titles) {
  test(title, async (t) => t.deepEqual(await cases[name]!(), []));
  if (!usingTheDom.includes(name)) continue;
  inBrowser(`${title}, in a browser`, async (t) => {
    const faults = await t.context.page.evaluate(
      (name) => (window as unknown as typeof cases)[name]!(),
      name,
    );
    t.deepEqual(faults, []);
  });
}
