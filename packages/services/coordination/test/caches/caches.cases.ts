import test from "ava";
import { coordinationMachine } from "../../src/core/machine.ts";

/** A group with two sessions. The first one caches a folder. */
function open() {
  const changed = [];
  const awaited = [];
  const machine = coordinationMachine({
    granted: () => {},
    changed: (revision) => changed.push(revision),
    awaited: (session) => awaited.push(session),
  });
  let index = 0;
  const run = (command) => machine.apply(command, { index: ++index, time: index });
  const [first, second] = ["x", "y"].map((client) => run({ type: "open", client, ttlMs: 100 }).session);
  run({ type: "cache", session: first, request: 1, folder: "/a" });
  const write = (path) => run({ type: "write", path, content: "", session: null });
  const renew = (session, seen, live = [1]) => run({ type: "keep-alive", session, live, upTo: 1, seen });
  const isSettled = (path, revision) => machine.query({ type: "settled", paths: [path], revision });
  return { machine, run, write, renew, isSettled, first, second, changed, awaited };
}

test("a write waits until each cache of its folder has caught up", (t) => {
  const { run, write, renew, isSettled, first, second, awaited } = open();
  run({ type: "cache", session: second, request: 1, folder: "/" });
  const { revision, unseen } = write("/a/b");
  t.is(unseen, revision);
  t.deepEqual(awaited, [first, second]);
  renew(first, revision);
  t.false(isSettled("/a/b", revision));
  renew(second, revision - 1);
  t.false(isSettled("/a/b", revision));
  renew(second, revision);
  t.true(isSettled("/a/b", revision));
  // A renewal that was late reports an earlier revision, and changes nothing.
  renew(second, 1);
  t.true(isSettled("/a/b", revision));
  t.false(isSettled("/a/b", revision + 1), "a later revision may change the file");
});

test("writers are told each time a cache catches up or ends", (t) => {
  const { write, renew, run, first, changed } = open();
  const { revision } = write("/a");
  changed.length = 0;
  renew(first, revision);
  t.is(changed.length, 1);
  renew(first, revision);
  t.is(changed.length, 1, "nothing has changed");
  renew(first, revision, []);
  t.is(changed.length, 2);
  run({ type: "close", session: first });
  t.is(changed.length, 2, "its cache has ended before");
});

test("writes to other folders do not wait, even if their names begin in the same way", (t) => {
  const { write } = open();
  for (const path of ["/ab", "/b/a", "/b"]) t.is(write(path).unseen, undefined, path);
  t.true(write("/a").unseen > 0);
});
