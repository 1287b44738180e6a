// Copies in a real browser's database, and connections through a real proxy. pages.test.ts has everything that needs no browser.

import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { fileURLToPath } from "node:url";
import { isDeepStrictEqual } from "node:util";
import { chromium, chromiumFlags } from "@coterie/browser";
import type { Document, Text } from "@coterie/crdt";
import { needs, temporaryFolder, until } from "@coterie/test-support";
import anyTest, { type ExecutionContext, type TestFn } from "ava";
import { build } from "esbuild";
import { type Browser, chromium as browser, type Page } from "playwright-core";
import type { ConnectOptions, DocumentConnection, Room } from "../../src/client.ts";
import type { ServeOptions } from "../../src/index.ts";
import { nginx, startNginx } from "../support/nginx.ts";
import { board, boardUpdates, boardValue } from "../support/old-board.ts";
import { serve } from "../support/served.ts";

interface Context {
  readonly browser: Browser;
  readonly address: string;
}

/** Globals set by the page's program. */
declare global {
  var client: DocumentConnection;
  var room: Room;
  var text: Text;
  var shared: Document<typeof board>;
  var wasLost: boolean;
  function begin(url: string, options: ConnectOptions): Promise<void>;
  function reopen(): void;
  function openBoard(): Promise<void>;
  function fill(isFull: boolean): void;
}

const test = anyTest as TestFn<Context>;
const inBrowser = needs("Chromium", chromium, test.serial);

const program = `
  import { createDocument, createText } from "@coterie/crdt";
  import { board } from "../support/old-board.ts";
  import { connectDocuments } from "../../src/client.ts";
  const add = IDBObjectStore.prototype.add;
  Object.assign(window, {
    begin(url, options) {
      const text = createText({ replica: Math.random().toString(36).slice(2, 10) });
      const client = connectDocuments(url, { keep: "app", account: null, ...options });
      Object.assign(window, { text, client, room: client.open("notes", text) });
    },
    reopen() {
      window.text = createText({ replica: Math.random().toString(36).slice(2, 10) });
      window.room = client.open("notes", text);
    },
    openBoard() {
      window.shared = createDocument(board);
      window.room = client.open("board", shared);
      return room.loaded;
    },
    fill(isFull) {
      IDBObjectStore.prototype.add = isFull ? function (...values) {
        const request = add.apply(this, values);
        this.transaction.abort();
        return request;
      } : add;
    },
  });`;

if (chromium !== undefined) {
  const executablePath = chromium;
  test.before(async (t) => {
    const { outputFiles } = await build({
      stdin: { contents: program, resolveDir: fileURLToPath(new URL(".", import.meta.url)) },
      bundle: true,
      write: false,
      format: "iife",
      conditions: ["@coterie/source"],
    });
    const script = outputFiles[0]!.text.replaceAll("</script", "<\\/script");
    const pages = createServer((_, response) => {
      response.setHeader("content-type", "text/html; charset=utf-8");
      response.end(`<!doctype html><script>${script}</script>`);
    });
    await once(pages.listen(0, "127.0.0.1").unref(), "listening");
    t.context = {
      browser: await browser.launch({
        executablePath,
        args: [...chromiumFlags, "--host-resolver-rules=MAP *.example.test 127.0.0.1"],
      }),
      address: `http://127.0.0.1:${(pages.address() as AddressInfo).port}/`,
    };
  });
  test.after.always(({ context }) => context.browser?.close());
}

/** Opens tabs of one browser profile. */
async function profile(t: ExecutionContext<Context>) {
  const context = await t.context.browser.newContext();
  context.setDefaultTimeout(60_000);
  t.teardown(() => context.close());
  return async (url: string, options: ConnectOptions = {}, address = t.context.address): Promise<Page> => {
    const page = await context.newPage();
    await page.goto(address);
    await page.evaluate(([url, options]) => begin(url, options), [url, options] as const);
    return page;
  };
}

const shown = (page: Page): Promise<string> => page.evaluate(() => text.toString());
const write = (page: Page, words: string): Promise<void> =>
  page.evaluate((words) => text.insert(text.length, words), words);
const shows = async (page: Page, words: string): Promise<void> =>
  void (await page.waitForFunction((words) => text.toString() === words, words));
const is = async (page: Page, name: "isKept" | "isStored" | "isConnected"): Promise<void> =>
  void (await page.waitForFunction((name) => room.status[name], name));
/** Counts the updates in all databases of the browser. */
const countKept = (page: Page): Promise<number> =>
  page.evaluate(async () => {
    const wait = <T>(request: IDBRequest<T>): Promise<T> =>
      new Promise((resolve) => {
        request.onsuccess = () => resolve(request.result);
      });
    let count = 0;
    for (const { name } of await indexedDB.databases()) {
      const database = await wait(indexedDB.open(name!));
      count += await wait(database.transaction("updates").objectStore("updates").count());
      database.close();
    }
    return count;
  });

const served = async (
  t: ExecutionContext<Context>,
  options: ServeOptions & { port?: number } = {},
  folder?: string,
) => serve(t, folder ?? temporaryFolder(t), { origins: ["*"], ...options });

inBrowser(
  "a real browser keeps copies until it or the program deletes them, and then writes them again",
  async (t) => {
    const { url, stop } = await served(t);
    const open = await profile(t);
    const page = await open(url);
    // Enough updates to be combined into one.
    await page.evaluate(async () => {
      for (let number = 0; number < 250; number++) {
        text.insert(text.length, `${number} `);
        await Promise.resolve();
      }
    });
    await Promise.all([is(page, "isStored"), is(page, "isKept")]);
    t.true((await countKept(page)) < 100);
    await stop();
    await page.evaluate(() => fill(true));
    await write(page, "offline");
    await page.waitForFunction(() => !room.status.isKept);
    await page.evaluate(() => fill(false));
    await is(page, "isKept");
    const session = await page.context().newCDPSession(page);
    const storage = { origin: new URL(t.context.address).origin, storageTypes: "indexeddb" };
    await page.evaluate(() => {
      globalThis.wasLost = false;
      room.onStatus(({ isKept }) => {
        wasLost ||= !isKept;
      });
    });
    await session.send("Storage.clearDataForOrigin", storage);
    await page.waitForFunction(() => wasLost);
    await is(page, "isKept");
    const words = await shown(page);
    const other = await open(url);
    await shows(other, words);
    await page.evaluate(() => client.deleteKept());
    await other.waitForFunction(() => !room.status.isKept);
    t.is(await countKept(page), 0);
  },
);

inBrowser("a real browser orders the writes of closed rooms, and marks unsent copies", async (t) => {
  const { url } = await served(t);
  const page = await (await profile(t))(url, { account: "ann" });
  await is(page, "isStored");
  const seen = await page.evaluate(async () => {
    const marks = async (): Promise<boolean[]> => (await client.listKept()).map(({ hasUnsent }) => hasUnsent);
    const typeAndClose = async (): Promise<void> => {
      for (const letter of "abcdef") await text.insert(text.length, letter);
      room[Symbol.dispose]();
    };
    await typeAndClose();
    const seen: unknown[] = [];
    reopen();
    await room.loaded;
    seen.push(`${text}`);
    await new Promise((resolve) =>
      room.status.isStored ? resolve(0) : room.onStatus((now) => now.isStored && resolve(0)),
    );
    seen.push(await marks());
    await typeAndClose();
    seen.push(await marks());
    reopen();
    await room.loaded;
    await typeAndClose();
    await client.deleteKept("notes");
    return [...seen, await marks()];
  });
  t.deepEqual(seen, ["abcdef", [false], [true], []]);
});

/** What a page of 1.2.0 stores for a text: "Sent", and then " and unsent", which the server has not confirmed. */
const oldUpdates = [
  "c101010a01086f6c642070616765000001400053656e7407a54403",
  "c101010a01086f6c642070616765000401b40120616e6420756e73656e741716625e",
];

/** Adds entries as a page of 1.2.0 does. `user` is undefined if that page had an account. */
function storeAsOld(
  page: Page,
  { url, account, user }: { url: string; account: string | null; user: string | null | undefined },
  documents: readonly string[],
  updates: readonly string[],
): Promise<void> {
  const name = user === undefined ? JSON.stringify(["coterie", "app", account]) : "app";
  return page.evaluate(
    async ([name, server, user, documents, updates]) => {
      const request = indexedDB.open(name, 1);
      request.onupgradeneeded = () =>
        request.result
          .createObjectStore("updates", { autoIncrement: true })
          .createIndex("document", "document");
      await new Promise((resolve) => Object.assign(request, { onsuccess: resolve }));
      const transaction = request.result.transaction("updates", "readwrite");
      for (const document of documents)
        for (const bytes of updates)
          transaction.objectStore("updates").add({ document, update: Uint8Array.from(bytes), server, user });
      await new Promise((resolve) => Object.assign(transaction, { oncomplete: resolve }));
      request.result.close();
    },
    [name, `${url}/`, user, documents, updates.map((hex) => [...Buffer.from(hex, "hex")])] as const,
  );
}

for (const [who, account, user] of [
  ["without sign-in", null, null],
  ["with sign-in", "id of ann", "ann"],
  ["that had an account", "id of ann", undefined],
] as const) {
  const access: ServeOptions = account
    ? { authorize: ({ token }) => ({ rights: "write", user: token }) }
    : {};

  inBrowser(`a real browser opens and uploads the copies of a 1.x page ${who}`, async (t) => {
    const { url, documents, stop } = await served(t, access);
    const open = await profile(t);
    const setup = await open(url, { keep: "unused", token: "other" });
    await setup.evaluate(() => client[Symbol.dispose]());
    await storeAsOld(setup, { url, account, user }, ["notes", "closed"], oldUpdates);
    if (account) {
      const bob = await open(url, { account: "id of bob", token: "bob" });
      await is(bob, "isStored");
      t.is(await shown(bob), "");
      await bob.close();
    }
    const page = await open(url, { account, token: "ann" });
    await shows(page, "Sent and unsent");
    await Promise.all([is(page, "isStored"), is(page, "isKept")]);
    for (const document of ["notes", "closed"])
      await until(async () => (await documents.use(document, String)) === "Sent and unsent");
    await stop();
    await shows(await open(url, { account }), "Sent and unsent");
    await page.evaluate(() => client.deleteKept());
    t.is(await countKept(page), 0);
  });

  inBrowser(
    `a real browser saves the document of a 1.x page ${who}, which writes after a new page`,
    async (t) => {
      const content = (name: string) => (name === "notes" ? "text" : board);
      const { url, documents, stop } = await served(t, { ...access, content });
      const has = (name: string, value: unknown): Promise<unknown> =>
        until(async () =>
          isDeepStrictEqual(await documents.use(name, (one: typeof shared) => one.value()), value),
        );
      const open = await profile(t);
      const visit = async (): Promise<Page> => {
        const page = await open(url, { account, token: "ann" });
        await page.evaluate(() => openBoard());
        return page;
      };
      const old = await open(url, { keep: "unused", token: "other" });
      await old.evaluate(() => client[Symbol.dispose]());
      await storeAsOld(old, { url, account, user }, ["closed"], boardUpdates);
      await storeAsOld(old, { url, account, user }, ["board"], boardUpdates.slice(0, 2));
      const first = await visit();
      await has("closed", boardValue);
      // Enough updates to replace the old entries by one.
      await first.evaluate(async () => {
        for (let count = 0; count < 250; count++) await shared.root.votes.add(1);
      });
      await Promise.all([is(first, "isStored"), is(first, "isKept")]);
      await first.close();
      await storeAsOld(old, { url, account, user }, ["board"], boardUpdates.slice(2));
      const [next, value] = [await visit(), { ...boardValue, votes: 256 }];
      await has("board", value);
      await is(next, "isKept");
      await stop();
      t.deepEqual(await (await visit()).evaluate(() => shared.value()), value);
    },
  );
}

inBrowser("a real browser asks before it closes a tab with unsaved work", async (t) => {
  const { url, stop } = await served(t);
  const page = await (await profile(t))(url);
  await is(page, "isStored");
  await stop();
  await page.mouse.click(1, 1);
  await page.evaluate(() => fill(true));
  await write(page, "unsaved");
  const [dialog] = await Promise.all([page.waitForEvent("dialog"), page.close({ runBeforeUnload: true })]);
  t.is(dialog.type(), "beforeunload");
  await dialog.accept();
});

needs(
  "nginx and Chromium",
  nginx && chromium,
  test.serial,
)(
  "behind nginx, the site's own pages connect, and other pages and a missing upgrade are reported",
  async (t) => {
    const { port: server, host } = await serve(t, temporaryFolder(t), { authorize: () => "write" });
    const warnings: string[] = [];
    Object.assign(host, { warn: (text: string) => warnings.push(text) });
    const port = await startNginx(t, server, Number(new URL(t.context.address).port));
    const open = await profile(t);
    const own = await open("/sync/", {}, `http://app.example.test:${port}/`);
    await write(own, "through nginx");
    await shows(await open("/sync/", {}, `http://127.0.0.1:${port}/`), "through nginx");
    t.deepEqual(warnings, []);
    const url = `ws://app.example.test:${port}/sync/`;
    for (const site of ["other.example.test", "127.0.0.1"]) {
      const other = await open(url, {}, `http://${site}:${port}/`);
      await other.waitForFunction(() => (room.status.error as { code?: string })?.code === "origin");
      // A page that does not use the client sends all the cookies that it can read or set.
      const code = await other.evaluate(
        ([url, protocol]) =>
          new Promise((resolve) => {
            // biome-ignore lint/suspicious/noDocumentCookie: pages without HTTPS have no other way.
            document.cookie = "coterie-origin-0=1; Domain=example.test";
            const socket = new WebSocket(url, protocol);
            socket.onopen = () => socket.send(document.cookie.replaceAll(/=1;?/g, ""));
            socket.onmessage = () => resolve("accepted");
            socket.onclose = ({ code }) => resolve(code);
          }),
        [url, "coterie.2.check"] as const,
      );
      t.deepEqual([code, await shown(other)], [4403, ""]);
    }
    const plain = await open("/plain/", {}, `http://127.0.0.1:${port}/`);
    await plain.waitForFunction(() => room.status.problem?.code === "no-upgrade");
    await until(() => warnings.length > 1);
    t.is(warnings.length, 2);
    t.regex(warnings.join("\n"), /other\.example\.test.*option origins.*\n.*plain HTTP request/);
  },
);
