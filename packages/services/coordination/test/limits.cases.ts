import test from "ava";
import { limits } from "../src/core/limits.ts";
import { coordinationMachine } from "../src/core/machine.ts";
import { pathFault } from "../src/core/path.ts";

/** A group with low limits. */
function open(t, lower) {
  const before = { ...limits };
  Object.assign(limits, lower);
  t.teardown(() => Object.assign(limits, before));
  const machine = coordinationMachine({ granted: () => {}, changed: () => {}, awaited: () => {} });
  let index = 0;
  const run = (command) => machine.apply(command, { index: ++index, time: index });
  const session = () => run({ type: "open", client: "x", ttlMs: 10_000 });
  return { machine, run, session };
}
const full = { refused: "full" };

test.serial("as many sessions can be open as the limit says, and another one after one has ended", (t) => {
  const { run, session } = open(t, { sessionsMax: 3 });
  const first = session();
  session();
  t.true(session().session > 0);
  t.deepEqual(session(), full);
  run({ type: "close", session: first.session });
  t.true(session().session > 0);
  t.deepEqual(session(), full);
});

test.serial("a session can have as many requests and caches as the limits say, and repeat them", (t) => {
  const { run, session } = open(t, { requestsMax: 2, cachesMax: 2 });
  const id = session().session;
  const lock = (request) =>
    run({ type: "acquire", session: id, request, name: `${request}`, mayWait: true, places: 1, delayMs: 0 });
  const cache = (request) => run({ type: "cache", session: id, request, folder: `/${request}` });
  for (const request of [1, 2, 1, 2]) t.true(lock(request).token > 0);
  t.deepEqual(lock(3), full);
  for (const request of [11, 12, 11, 12]) t.deepEqual(cache(request), { done: true });
  t.deepEqual(cache(13), full);
  run({ type: "release", session: id, request: 1 });
  t.true(lock(3).token > 0);
  run({ type: "keep-alive", session: id, live: [12], upTo: 12 });
  t.deepEqual(cache(13), { done: true });
  t.deepEqual(cache(14), full);
});

test.serial("in a full tree, files can be shortened and removed, and then there is room again", (t) => {
  const { run } = open(t, { filesMax: 4, treeBytesMax: 40 });
  const write = (path, length) => run({ type: "write", path, content: "x".repeat(length), session: null });
  t.true(write("/a/b", 0).revision > 0);
  t.true(write("/c", 10).revision > 0);
  t.deepEqual(write("/d", 0), full, "the root counts as a file");
  // The paths take 16 bytes and each letter 2.
  t.true(write("/c", 12).revision > 0);
  t.deepEqual(write("/c", 13), full);
  t.true(write("/c", 12).revision > 0);
  t.true(write("/c", 1).revision > 0);
  t.deepEqual(run({ type: "remove", path: "/a/b" }), { removed: true });
  t.true(write("/d", 13).revision > 0);
  t.deepEqual(write("/d", 14), full);
});

test.serial(
  "when the history is long, the latest changes are kept, and a watch learns that older ones are not",
  (t) => {
    const { machine, run } = open(t, { changesMax: 5 });
    const write = () => run({ type: "write", path: "/a", content: "", session: null });
    const changes = (after) => machine.query({ type: "changes", path: "/", after });
    for (let i = 0; i < 9; i++) write();
    t.is(changes(0).forgotten, 0);
    t.is(changes(0).changes.length, 9);
    write();
    t.is(changes(0).forgotten, 5);
    t.deepEqual(
      changes(5).changes.map(({ revision }) => revision),
      [6, 7, 8, 9, 10],
    );
    write();
    t.is(changes(5).changes.length, 6);
  },
);

test("bytes can be lists of clients, as text can", (t) => {
  const { machine, run } = open(t, {});
  run({ type: "write", path: "/acl/web", content: new TextEncoder().encode("y\n x"), session: null });
  run({ type: "acl", path: "/a", acl: { read: "web" } });
  t.is(machine.query({ type: "read", path: "/a", as: "x" }).content, "");
  t.is(machine.query({ type: "read", path: "/a", as: "z" }).refused, "denied");
});

test("invalid paths are recognized", (t) => {
  for (const path of ["/", "/a", "/a/b.c", "/...", "/a..", `/${"x".repeat(limits.pathLengthMax - 1)}`])
    t.is(pathFault(path), undefined, path);
  for (const path of [undefined, 1, "", "a", "a/b", "//", "/a/", "/a//b", "/.", "/..", "/a/../b", "/\ud800"])
    t.is(typeof pathFault(path), "string", String(path));
  t.is(typeof pathFault(`/${"x".repeat(limits.pathLengthMax)}`), "string");
});
