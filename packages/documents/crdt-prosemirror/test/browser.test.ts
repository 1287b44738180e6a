import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { chromium, chromiumFlags } from "@coterie/browser";
import { needs } from "@coterie/test-support";
import test from "ava";
import { build } from "esbuild";
import { chromium as browser } from "playwright-core";

const inBrowser = needs("Chromium", chromium, test);

inBrowser("two users edit one document with real keys [slow]", async (t) => {
  const { outputFiles } = await build({
    entryPoints: [fileURLToPath(new URL("programs/page.ts", import.meta.url))],
    bundle: true,
    write: false,
    format: "iife",
    conditions: ["@coterie/source"],
  });
  const folder = await mkdtemp(join(tmpdir(), "prosemirror-"));
  const context = await browser.launchPersistentContext(folder, {
    executablePath: chromium!,
    args: [...chromiumFlags],
  });
  try {
    context.setDefaultTimeout(120_000);
    const page = await context.newPage();
    const errors: string[] = [];
    page.on("pageerror", ({ message }) => errors.push(message));
    await page.setContent("<!doctype html><body></body>");
    await page.addStyleTag({ content: ".ProseMirror { white-space: pre-wrap }" });
    await page.addScriptTag({ content: outputFiles[0]!.text });
    const call = (name: "meet" | "shown") =>
      page.evaluate((name) => (window as unknown as Record<string, () => string[]>)[name]!(), name);
    const { keyboard } = page;
    await page.click("#ann .ProseMirror");
    await keyboard.type("Dear all,");
    await keyboard.press("Enter");
    await keyboard.press("Control+b");
    await keyboard.type("hello");
    await call("meet");
    const first = 'paragraph("Dear all,")';
    const both = (second: string): string[] => Array(2).fill(`doc(${first}, ${second})`) as string[];
    t.deepEqual(await call("shown"), both('paragraph(strong("hello"))'));
    await page.click("#bob .ProseMirror p:last-child");
    await keyboard.press("End");
    await keyboard.type("!");
    await call("meet");
    t.deepEqual(await call("shown"), both('paragraph(strong("hello!"))'));
    // Each user sees the other's caret, and names are not parsed as HTML.
    const caret = page.locator("#ann .ProseMirror p:last-child .others-caret");
    t.is(await caret.textContent(), "<b>bob");
    t.is(await page.locator("#bob .ProseMirror .others-caret").textContent(), "<b>ann");
    await page.click("#ann .ProseMirror p:last-child");
    await keyboard.press("Control+z");
    await call("meet");
    // Continuous typing is one undo step, and the other user's change stays.
    t.deepEqual(await call("shown"), Array(2).fill('doc(paragraph(strong("!")))'));
    await keyboard.press("Control+Shift+z");
    await call("meet");
    t.deepEqual(await call("shown"), both('paragraph(strong("hello!"))'));
    t.deepEqual(errors, []);
  } finally {
    await context.close();
    await rm(folder, { recursive: true, force: true });
  }
});
