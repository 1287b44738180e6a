// The calls of the server's own program, and its `onChange`, when other calls and failures come in between.
import { createText, schema } from "@coterie/crdt";
import test from "ava";
import { Attachments } from "../../../src/attachments/server.ts";
import { serveDocuments } from "../../../src/index.ts";
import { ChangeReports } from "../../../src/server/documents/change-reports.ts";
import { Inventory } from "../../../src/server/documents/inventory.ts";
import { checkedName, isCompanion } from "../../../src/server/names.ts";
import {
  append,
  assemble,
  follow,
  hold,
  inWorld,
  shortenJournal,
  startServers,
  upTo,
  withServer,
} from "../../support/servers.ts";

const attachmentsOf = ({ host, documents }, attachmentsBytesMax = 1e6) =>
  new Attachments(host.clock, documents, {}, { attachmentBytesMax: 1e6, attachmentsBytesMax });
const file = (length) => new Uint8Array(length).fill(length);
const codeOf = (error) => error.code;

test("calls: an attachment that is stored can be uploaded again, also when the document is full", (t) =>
  withServer({}, async (node) => {
    const attachments = attachmentsOf(node, 16_384 + 20_000);
    const ids = [await attachments.put("d", file(1)), await attachments.put("d", file(20_000))];
    t.deepEqual([await attachments.put("d", file(1)), await attachments.put("d", file(20_000))], ids);
    await t.throwsAsync(attachments.put("d", file(2)), { code: "limit" });
    await attachments.delete("d", ids[1]);
    await t.throwsAsync(attachmentsOf(node, 20_000).put("d", file(20_000)), { code: "limit" });
    t.deepEqual([await attachments.list("d"), node.documents.count], [[ids[0]], 0]);
  }));

test("calls: uploads at the same time stay within the limit, and do not keep the caller's buffer", (t) =>
  withServer({}, async (node) => {
    const attachments = attachmentsOf(node, 2 * 16_384);
    const files = [20_000, 20_001, 1].map((length) => Buffer.from(file(length)));
    const uploads = [...files.map((one) => attachments.put("d", one)), attachments.put("other", files[2])];
    for (const one of files) one.fill(0);
    const [first, second, third, other] = await Promise.all(uploads.map((one) => one.catch(codeOf)));
    t.deepEqual([second, third, await attachments.get("other", other)], ["limit", "limit", file(1)]);
    t.is(Buffer.compare(await attachments.get("d", first), file(20_000)), 0);
    t.is(await attachments.get("d", `../${first}`), undefined);
    await attachments.delete("d", other);
    t.deepEqual(node.documents.catalog.withPrefix("").length, 2, "an unknown id is not stored as deleted");
    await t.throwsAsync(attachments.put("d", [1]), { code: "invalid" });
    await t.throwsAsync(attachments.put("", file(1)), { name: "OptionError" });
    await node.documents.deletion.delete("other");
    for (const call of [() => attachments.put("other", file(1)), () => attachments.get("other", other)])
      await t.throwsAsync(call, { code: "SYNC_DOCUMENT_DELETED", message: /other/ });
  }));

test("calls: a server gets and deletes the attachments of its peer, and a copy leaves out deleted ones", async (t) => {
  const start = async (host) => attachmentsOf(await assemble(host, { peers: ["n1", "n2"] }));
  const { ask } = await startServers(2, start);
  const ids = await ask("n1", (one) => Promise.all([one.put("d", file(1)), one.put("d", file(2))]));
  await ask("n2", (one) => one.delete("d", ids[0]));
  await ask("n1", (one) => one.copy("d", "copy"));
  t.deepEqual(await ask("n1", (one) => one.list("copy")), [ids[1]]);
});

test("calls: a copy does not overwrite a document that appears in the meantime, or that only a peer has", async (t) => {
  const content = schema.map({ title: schema.text(), likes: schema.counter() });
  const { ask } = await startServers(2, (host) => assemble(host, { content, peers: ["n1", "n2"] }));
  const write = (documents, name) =>
    documents.use(name, (shared) => shared.content.assign({ title: name, likes: 2 }) ?? shared.whenStored());
  for (const name of ["a", "at the peer"]) await ask("n2", ({ documents }) => write(documents, name));
  await ask("n1", async ({ host, store, documents, pause }) => {
    const inventory = new Inventory(host.clock, documents);
    const value = (name) => documents.use(name, ({ content }) => content.value());
    await t.throwsAsync(
      inventory.copy("a", "at the peer", () => t.fail()),
      { message: /exists/ },
    );
    await t.throwsAsync(
      inventory.copy("a", "b", () => write(documents, "b")),
      { message: /b exists/ },
    );
    const appends = hold(store, "append");
    const copied = follow(inventory.copy("a", "c", async () => {}));
    await pause(500);
    t.is(copied.end, "pending");
    appends.end();
    t.deepEqual(
      [await value("b"), await value("c")],
      ["b", "a"].map((title) => ({ title, likes: 2 })),
    );
  });
});

test("calls: an export skips a document that is deleted while it is read, and fails for one that cannot be read", (t) =>
  withServer({}, async ({ host, store, documents, write, pause }) => {
    for (const name of "abc") await write(name, name);
    await pause(1_000);
    const inventory = new Inventory(host.clock, documents);
    const names = () => follow(Array.fromAsync(inventory.export(), ({ name }) => name));
    const reads = hold(store, "read", (name) => name === "b");
    const failed = names();
    await pause(100);
    reads.shift().fail();
    const skipped = names();
    await pause(100);
    void documents.deletion.delete("b");
    await pause(100);
    reads.end();
    await pause(100);
    t.deepEqual([failed.end, skipped.end], ["The disk is full.", ["a", "c"]]);
    await t.throwsAsync(inventory.list({ signal: AbortSignal.abort(new Error("aborted")) }), {
      message: "aborted",
    });
  }));

test("calls: onChange tells imports and pages from other servers, and ignores the server's own entries", async (t) => {
  const calls = [];
  const onChange = ({ document, users, isLocal }) => void calls.push([document, users, isLocal]);
  await withServer({ onChange, debounceMs: 500, history: true }, async ({ documents, page, pause }) => {
    const text = createText({ replica: "r" });
    append(text, "x");
    const update = text.takeUpdate();
    for (const _ of upTo(2)) {
      await documents.merge("copied", update);
      await documents.merge("imported", update, true);
      await pause(1_000);
    }
    await (await page("ann")).write("x");
    await documents.merge("deleted", update);
    await documents.deletion.delete("deleted");
    await pause(5_000);
    t.deepEqual(calls, [
      ["copied", [], false],
      ["imported", [], true],
      ["d", ["ann"], true],
    ]);
    t.deepEqual(
      [documents.repairs.imports.size, documents.catalog.withPrefix("").some(isCompanion)],
      [0, true],
    );
  });
});

function reporting({ host }, onChange, visit = (_, act) => act()) {
  return new ChangeReports(host, { onChange, debounceMs: 10, debounceMsMax: 10 }, visit);
}

test("calls: onChange is given up after 11 tries, but not a change that arrives during the last one", (t) =>
  inWorld("tries", async (node) => {
    for (const failing of ["call", "opening"])
      for (const hasLateChange of failing === "call" ? [false, true] : [false]) {
        const times = [];
        const fail = async () => {
          if (times.push(Math.round(node.host.clock.now())) === 11 && hasLateChange)
            reports.changed("d", true);
          if (times.length <= 11) throw new Error("down");
        };
        const reports = reporting(node, fail, failing === "opening" ? fail : undefined);
        reports.changed("d", true);
        await node.pause(2_000_000);
        t.deepEqual(
          times.slice(0, 11).map((ms) => ms - times[0]),
          upTo(11).map((i) => 1_000 * (2 ** i - 1)),
        );
        t.deepEqual(
          [times.length, reports.isDue("d"), node.warnings.splice(0).length, node.timers.size],
          [hasLateChange ? 12 : 11, false, 2, 0],
        );
      }
  }));

test("calls: an onChange that hangs is aborted after a minute and by a stop, and its document stays due", (t) =>
  inWorld("hangs", async (node) => {
    const signals = [];
    const reports = reporting(node, ({ signal }) => new Promise(() => signals.push(signal)));
    reports.changed("d", true);
    await node.pause(60_000);
    t.false(signals[0].aborted);
    await node.pause(2_000);
    reports.changed("waiting", true);
    reports.close();
    await node.pause(1);
    t.like(signals, [
      { reason: { message: "It has not finished within 60000 ms." } },
      { reason: { message: "The server stops." } },
    ]);
    t.deepEqual(
      [signals.length, reports.isDue("d"), reports.isDue("waiting"), node.timers.size],
      [2, true, true, 0],
    );
  }));

test("calls: names of earlier releases can be read but not created", (t) => {
  t.is(checkedName("x".repeat(127), true).length, 127);
  for (const [name, mayBeOld] of [
    ["x".repeat(121)],
    ["x".repeat(128), true],
    [".coterie-internal/x", true],
    [5, true],
  ])
    t.throws(() => checkedName(name, mayBeOld), { name: "OptionError" });
});

test("calls: a server that has failed to start or has stopped frees its host, and a stop saves the last version", (t) =>
  inWorld("restart", async ({ host, timers }) => {
    await shortenJournal(host);
    const lists = hold(host.disk, "list");
    const failed = serveDocuments(host);
    lists.shift().fail();
    lists.end();
    await t.throwsAsync(failed, { message: "The disk is full." });
    const first = await serveDocuments(host, {
      history: true,
      peers: () => [],
      onChange() {},
    });
    await first.use("d", (text) => append(text, "words"));
    await first[Symbol.asyncDispose]();
    t.is(timers.size, 0);
    await using second = await serveDocuments(host, { history: true });
    t.is((await second.history("d").list()).length, 1);
  }));
