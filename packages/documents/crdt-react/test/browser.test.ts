import { chromium, chromiumFlags } from "@coterie/browser";
import { needs } from "@coterie/test-support";
import test from "ava";
import { chromium as launcher } from "playwright-core";
import { serveExample } from "../examples/server.ts";

const inBrowser = needs("Chromium", chromium, test);

inBrowser("two users edit the example with real keys and an input method [slow]", async (t) => {
  const { address, stop } = await serveExample();
  t.teardown(stop);
  const browser = await launcher.launch({ executablePath: chromium!, args: [...chromiumFlags] });
  t.teardown(() => browser.close());
  const context = await browser.newContext();
  context.setDefaultTimeout(120_000);
  const errors: string[] = [];
  context.on("weberror", (error) => errors.push(error.error().message));
  const [ann, bob] = [await context.newPage(), await context.newPage()];
  await ann.goto(`${address}#Ann`);
  await bob.goto(`${address}#Bob`);
  const shows = (page: typeof ann, value: string) =>
    page.waitForFunction((value) => document.querySelector("textarea")!.value === value, value, {
      polling: 20,
    });
  await ann.getByText("Also here: Bob").waitFor();

  await ann.fill("textarea", "one three");
  await shows(bob, "one three");
  for (const _ of "three") await ann.keyboard.press("ArrowLeft");
  await bob.press("textarea", "Control+Home");
  await bob.keyboard.type("0 ");
  await shows(ann, "0 one three");
  await ann.keyboard.type("2 ");
  await shows(bob, "0 one 2 three");

  const session = await context.newCDPSession(ann);
  const compose = (text: string) =>
    session.send("Input.imeSetComposition", { text, selectionStart: text.length, selectionEnd: text.length });
  await compose("n");
  await shows(bob, "0 one 2 nthree");
  await bob.keyboard.type("+");
  // Ann has received Bob's typing once she sees his next change.
  await bob.getByText("Add").click();
  await ann.getByLabel("Title").waitFor();
  await compose("ni");
  await session.send("Input.insertText", { text: "你" });
  await ann.keyboard.type("!");
  for (const page of [ann, bob]) await shows(page, "0 +one 2 你!three");

  await bob.getByText("Undo").click();
  await ann.getByLabel("Title").waitFor({ state: "detached" });
  await bob.press("textarea", "Control+z");
  await ann.waitForFunction(() => !document.querySelector("textarea")!.value.includes("+"), 0, {
    polling: 20,
  });
  t.regex(await ann.inputValue("textarea"), /one 2 你!three$/);
  t.deepEqual(errors, []);
});
