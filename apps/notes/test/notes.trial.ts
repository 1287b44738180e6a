// Two people in a real browser, with a server that is killed and a network that is cut.
import { chromium, chromiumFlags } from "@coterie/browser";
import { needs, temporaryFolder } from "@coterie/test-support";
import test from "ava";
import { type Browser, type BrowserContext, chromium as browser, type Page } from "playwright-core";
import { connection, server } from "./server.ts";

const inBrowser = needs("Chromium", chromium, test);

let running: Promise<Browser> | undefined;
test.after.always(async () => (await running)?.close());

/** Another person's browser, with its own storage. All are in one process, because each process takes seconds to start. */
async function person(errors: string[]): Promise<BrowserContext> {
  running ??= browser.launch({ executablePath: chromium!, args: [...chromiumFlags] });
  const context = await (await running).newContext();
  context.setDefaultTimeout(120_000);
  context.on("weberror", (error) => errors.push(String(error.error())));
  return context;
}

async function opened(context: BrowserContext, address: string): Promise<Page> {
  const page = await context.newPage();
  await page.goto(address);
  await page.getByText("saved").waitFor();
  return page;
}

/** Trimmed, since the caret of another user adds white space. */
const texts = async (page: Page): Promise<string[]> =>
  (await page.locator("ol > li > .cm-editor .cm-line").allInnerTexts()).map((text) => text.trim());

async function add(page: Page, text: string): Promise<void> {
  await page.getByText("Add something").click();
  await page.locator("ol > li").last().locator(".cm-focused").waitFor();
  await page.keyboard.type(text);
}

/** Resolves once both pages show these items. */
async function bothShow(pages: readonly Page[], wanted: readonly string[]): Promise<void> {
  for (const page of pages)
    for (let tries = 0; ; tries++) {
      const shown = await texts(page);
      if (shown.sort().join() === [...wanted].sort().join()) break;
      if (tries > 300) throw new Error(`It shows ${JSON.stringify(shown)}, not ${JSON.stringify(wanted)}.`);
      await page.waitForTimeout(200);
    }
}

inBrowser("two people write through cuts and a killed server, and nothing typed is lost", async (t) => {
  t.timeout(300_000);
  const folder = temporaryFolder(t);
  const errors: string[] = [];
  const { port, child } = await server(t, folder, 0);
  const [annsConnection, bobsConnection] = [await connection(t, port), await connection(t, port)];
  const [anns, bobs] = [await person(errors), await person(errors)];
  const [ann, bob] = [await opened(anns, annsConnection.address), await opened(bobs, bobsConnection.address)];

  await add(ann, "milk");
  await bothShow([ann, bob], ["milk"]);

  annsConnection.cut();
  await ann.getByText("offline").waitFor();
  await add(ann, "bread");
  await add(bob, "tea");
  annsConnection.heal();
  await bothShow([ann, bob], ["milk", "bread", "tea"]);

  child.kill("SIGKILL");
  await ann.getByText("offline").waitFor();
  await add(ann, "salt");
  // The tab is closed before the edit can be sent: the browser stores it.
  await ann.getByText("kept in this browser").waitFor();
  await ann.evaluate(() => navigator.serviceWorker.ready.then(() => {}));
  await ann.close();
  await add(bob, "soap");
  // The page and its list open without the server.
  const again = await anns.newPage();
  await again.goto(annsConnection.address);
  await bothShow([again], ["milk", "bread", "tea", "salt"]);
  await server(t, folder, port);
  await bothShow([again, bob], ["milk", "bread", "tea", "salt", "soap"]);
  await bob.locator("ol > li").first().getByRole("checkbox").check();
  await again.locator("li.done").waitFor();
  t.is((await texts(again)).length, 5);
  t.deepEqual(errors, []);
});

inBrowser("Enter, Backspace and pasted lists change items, and a silent server is noticed", async (t) => {
  t.timeout(300_000);
  const folder = temporaryFolder(t);
  const errors: string[] = [];
  const { port, child } = await server(t, folder, 0);
  const page = await opened(await person(errors), `http://127.0.0.1:${port}/`);
  await add(page, "milk");
  await page.keyboard.press("Enter");
  await page.locator("ol > li").nth(1).locator(".cm-focused").waitFor();
  await page.keyboard.type("bread");
  await page.locator("ol > li").first().locator(".cm-content").click();
  await page.evaluate(() => {
    const clipboardData = new DataTransfer();
    clipboardData.setData("text/plain", " and honey\r\ntea\n\nsalt\n");
    document.activeElement!.dispatchEvent(new ClipboardEvent("paste", { clipboardData, bubbles: true }));
  });
  await bothShow([page], ["milk and honey", "tea", "salt", "bread"]);
  await page.locator("ol > li").nth(2).locator(".cm-focused").waitFor();
  await page.keyboard.press("Enter");
  await page.locator("ol > li").nth(3).locator(".cm-focused").waitFor();
  await page.getByText("saved · 4 left").waitFor();
  await page.keyboard.press("Backspace");
  await page.locator("ol > li").nth(2).locator(".cm-focused").waitFor();

  t.deepEqual(errors, []);
  // Windows cannot suspend a process.
  if (process.platform === "win32") return;
  // A frozen server keeps its connections open.
  child.kill("SIGSTOP");
  await page.keyboard.type("s");
  await page.getByText("offline, kept in this browser").waitFor();
  child.kill("SIGCONT");
  await page.getByText("saved · 4 left").waitFor();
  await bothShow([page], ["milk and honey", "tea", "salts", "bread"]);
  t.deepEqual(errors, []);
});

const press = (page: Page, name: string): Promise<void> =>
  page.getByRole("button", { name, exact: true }).last().click();

/** `action` is the label of the form's button. */
async function signIn(page: Page, user: string, action: string): Promise<void> {
  await press(page, "Sign in");
  await page.getByLabel("Name", { exact: true }).fill(user);
  await page.getByLabel("Password").fill(`password of ${user}`);
  await press(page, action);
  await page.getByText(`Signed in as ${user}`).waitFor();
}

/** Creates an account and a private list with one item. */
async function withList(page: Page, user: string, item: string): Promise<void> {
  await signIn(page, user, "Create account");
  await page.getByText("New list").click();
  await page.getByText("your private list").waitFor();
  await page.getByLabel("The list's name").click();
  await page.keyboard.type("Picnic");
  await add(page, item);
  await page.getByText("saved · 1 left").waitFor();
}

/** The names of the documents in all of the browser's databases. */
const kept = (page: Page): Promise<string[]> =>
  page.evaluate(async () => {
    const resultOf = <T>(request: IDBRequest<T>) =>
      new Promise<T>((resolve) => request.addEventListener("success", () => resolve(request.result)));
    const names = new Set<string>();
    for (const { name } of await indexedDB.databases()) {
      const database = await resultOf(indexedDB.open(name!));
      if (database.objectStoreNames.contains("updates"))
        for (const entry of await resultOf(database.transaction("updates").objectStore("updates").getAll()))
          names.add(entry.document);
      database.close();
    }
    return [...names];
  });

inBrowser("an owner shares a list, restores a version, withdraws access and deletes the list", async (t) => {
  t.timeout(300_000);
  const folder = temporaryFolder(t);
  const errors: string[] = [];
  const address = `http://127.0.0.1:${(await server(t, folder, 0)).port}/`;
  const [ann, bob] = [
    await opened(await person(errors), address),
    await opened(await person(errors), address),
  ];
  await withList(ann, "ann", "green tea");
  await bob.goto(ann.url());
  await bob.getByText("This list is private").waitFor();
  await signIn(bob, "bob", "Create account");
  await bob.getByText("You have no access").waitFor();

  await press(ann, "Share");
  await ann.getByRole("textbox", { name: "Account" }).fill("bob");
  await ann.getByRole("combobox").selectOption("reader");
  await press(ann, "Add");
  await ann.getByLabel("Role of bob").waitFor();
  await press(bob, "Lists");
  await bob.getByRole("link", { name: "Picnic" }).click();
  await bob.getByText("shared by ann, read only").waitFor();
  await bob.locator("ol > li .cm-content").click();
  await bob.keyboard.type("no\n");
  t.deepEqual(await texts(bob), ["green tea"]);

  await ann.getByLabel("Role of bob").selectOption("writer");
  await ann.keyboard.press("Escape");
  await press(ann, "Versions");
  await ann.keyboard.type("First plan\n");
  await ann.getByText("First plan").waitFor();
  await add(bob, "cake");
  await bob.locator("ol > li .cm-content").first().click();
  await bob.keyboard.type(" with <b>mint");
  await bothShow([ann, bob], ["green tea with <b>mint", "cake"]);
  await ann.getByText("First plan").click();
  await ann.locator(".changes").waitFor();
  t.deepEqual(await ann.locator(".changes small").allInnerTexts(), [
    "Item, written by bob",
    "New item, written by bob",
  ]);
  t.deepEqual(await ann.locator(".changes ins").allTextContents(), [" with <b>mint", "cake"]);
  await press(ann, "Restore this version");
  await bothShow([ann, bob], ["green tea"]);

  await press(ann, "Share");
  await press(ann, "Withdraw from bob");
  await bob.getByText("You have no access").waitFor();
  t.deepEqual(await texts(bob), []);
  await ann.keyboard.press("Escape");
  await press(ann, "Delete");
  await press(ann, "Delete for good");
  await ann.getByText("This list was deleted").waitFor();
  await ann.reload();
  await ann.getByText("This list was deleted").waitFor();
  t.deepEqual(await kept(ann), []);
  t.deepEqual(errors, []);
});

inBrowser("signing out warns of unsent changes in any list, and clears the browser offline", async (t) => {
  t.timeout(300_000);
  const folder = temporaryFolder(t);
  const errors: string[] = [];
  const { address, cut, heal } = await connection(t, (await server(t, folder, 0)).port);
  const page = await opened(await person(errors), address);
  await page.evaluate(() => navigator.serviceWorker.ready.then(() => {}));
  cut();
  await page.goto(`${address}?list=other`);
  await add(page, "by a guest");
  await page.getByText("offline, kept in this browser").waitFor();
  await page.goto("about:blank");
  heal();
  await page.goto(address);
  await withList(page, "ann", "milk");
  const privateList = page.url();
  cut();
  await add(page, "salt");
  await page.getByText("offline, kept in this browser").waitFor();
  await page.goto(address);
  const tab = await page.context().newPage();
  await tab.goto(privateList);
  await bothShow([tab], ["milk", "salt"]);
  t.deepEqual(await kept(page), [new URL(privateList).searchParams.get("list")]);

  await press(page, "Sign out");
  await page.getByRole("dialog").getByRole("link", { name: "Picnic" }).waitFor();
  await press(page, "Discard changes and sign out");
  for (const each of [page, tab]) await each.getByText("A shared to-do list").waitFor();
  t.deepEqual(await texts(tab), []);
  t.deepEqual(await kept(page), []);
  await page.waitForFunction(() => localStorage.length === 0);
  // What a tab stores just after the sign-out is removed when that tab reloads.
  await tab.evaluate(() => localStorage.setItem("notes lists", "[]"));
  await tab.reload();
  await page.waitForFunction(() => localStorage.length === 0);
  t.deepEqual(await tab.evaluate(() => Object.keys(localStorage)), []);

  await tab.close();
  heal();
  await page.goto(privateList);
  await page.getByText("This list is private").waitFor();
  await signIn(page, "ann", "Sign in");
  await page.getByText("saved · 1 left").waitFor();
  await press(page, "Sign out");
  await page.getByText("A shared to-do list").waitFor();
  t.deepEqual(await page.context().cookies(), []);
  // The first sign-in has sent the guest's change.
  await page.goto(`${address}?list=other`);
  await bothShow([page], ["by a guest"]);
  t.deepEqual(errors, []);
});
