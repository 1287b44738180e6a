// The work of a server follows the number of calls, and its listeners cannot stop the event loop.
import test from "ava";
import { Handles } from "../../../src/server/documents/handles.ts";
import { follow, hold, upTo, withServer } from "../../support/servers.ts";
import { content, hit, hits } from "./nodes.ts";

function withHandle(act, options = {}) {
  return withServer({ content, ...options }, async (node) => {
    const handles = new Handles(node.host, node.documents);
    const shared = await node.documents.use("site", (shared) => shared);
    await act({ ...node, handles, shared, site: await handles.open("site") });
  });
}

test("a burst of changes saves the document once, and so does the next burst", (t) =>
  withHandle(async ({ site, store, pause }) => {
    let saves = 0;
    hold(store, "save", () => void saves++);
    for (const expected of [1, 2]) {
      await Promise.all(upTo(30).map((at) => site.change((root) => root.color.set(`${at}`.padEnd(5_000)))));
      await pause(1_000);
      t.is(saves, expected);
    }
  }));

test("waiting changes share one promise, which waits for earlier writes and fails with them", (t) =>
  withHandle(async ({ site, shared, store, pause }) => {
    const appends = hold(store, "append");
    const changes = upTo(3).map(() => follow(site.change(hit)));
    await pause(10);
    t.truthy(shared.whenStored());
    t.is(shared.whenStored(), shared.whenStored());
    for (const append of appends.slice(1)) append.go();
    await pause(100);
    t.is(changes[2].end, "pending");
    appends[0].fail(new Error("full"));
    await pause(10);
    t.deepEqual([changes[2].end, shared.whenStored()], ["full", undefined]);
  }));

for (const [name, listen] of Object.entries({
  "at once": (write, site) => site.onChange(() => write(site)),
  "after an await": (write, site) => site.onChange(async () => write(await site)),
  "to another document and back": (write, site, other) => [
    site.onChange(() => write(other)),
    other.onChange(() => write(site)),
  ],
}))
  test(`a listener that always writes ${name} lets timers fire`, (t) =>
    withHandle(async ({ site, handles, pause }) => {
      let calls = 0;
      listen((handle) => void (++calls < 400 && handle.change(hit)), site, await handles.open("other"));
      void site.change(hit);
      await pause(1);
      const before = calls;
      t.true(before > 0 && before < 210, `${before} calls`);
      await pause(1_000);
      t.is(calls, 400);
    }));

test("a listener hears each of many awaited changes before the change resolves", (t) =>
  withHandle(async ({ site, store }) => {
    store.append = async () => {};
    let seen = 0;
    site.onChange(() => {
      seen = site.read(hits);
    });
    for (const count of upTo(120, 1)) await site.change(hit).then(() => t.is(seen, count));
  }));

for (const whose of ["the same", "another"])
  test(`in a burst, a change resolves after a listener of ${whose} handle was called, and does not await it`, (t) =>
    withHandle(async ({ site, handles, store, pause }) => {
      store.append = async () => {};
      const heard = whose === "another" ? await handles.open("site") : site;
      let [seen, calls] = [0, 0];
      heard.onChange(() => {
        [seen, calls] = [heard.read(hits), calls + 1];
        return new Promise(() => {});
      });
      for (const count of upTo(110, 1)) await site.change(hit).then(() => t.is(seen, count));
      const last = follow(site.change(hit));
      t.is(calls, 110);
      await heard.close();
      await pause(10);
      t.is(calls, 110, "the last call was postponed");
      t.not(last.end, "pending");
    }));

test("an onChange that always writes lets timers fire without a debounce", (t) => {
  let calls = 0;
  const onChange = ({ content }) => void (++calls < 50 && hit(content.root));
  return withHandle(
    async ({ site, pause }) => {
      void site.change(hit);
      await pause(10);
      t.true(calls > 0 && calls <= 10, `${calls} calls`);
    },
    { onChange, debounceMs: 0 },
  );
});
