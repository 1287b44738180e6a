import test from "ava";
import type { Grant } from "../src/core/locks.ts";
import { type Command, coordinationMachine, type Result } from "../src/core/machine.ts";
import type { ConditionalChange } from "../src/core/transaction.ts";

/** The state machine by itself, with a log that only a test moves. */
function scene() {
  const grants: Grant[] = [];
  let index = 0;
  const awaited: number[] = [];
  const machine = coordinationMachine({
    granted: (grant) => grants.push(grant),
    changed: () => {},
    awaited: (session) => awaited.push(session),
  });
  const at = (time: number, command: Command): Result => machine.apply(command, { index: ++index, time });
  const open = (client: string, time = 0, ttlMs = 1_000): number =>
    (at(time, { type: "open", client, ttlMs }) as { session: number }).session;
  const write = (path: string, options: { expected?: number; session?: number; content?: string } = {}) =>
    at(0, {
      type: "write",
      path,
      content: options.content ?? "",
      expected: options.expected,
      session: options.session ?? null,
      holding: undefined,
    });
  const acquire = (session: number, request: number, mayWait = true, time = 0) =>
    at(time, { type: "acquire", session, request, name: "lock", mayWait, places: 1, delayMs: 0 });
  const names = (path: string) => machine.query({ type: "list", path, after: undefined, limit: 1_000 });
  return { machine, grants, awaited, at, open, write, acquire, names };
}

test("a file is written only if it has the expected revision", (t) => {
  const { machine, at, write } = scene();
  t.deepEqual(write("/a/b", { expected: 0, content: "one" }), { revision: 2, instance: 2 });
  t.deepEqual(write("/a/b", { expected: 0 }), { refused: "conflict", revision: 2 });
  t.deepEqual(write("/a/b", { expected: 2, content: "two" }), { revision: 3, instance: 2 });
  t.like(machine.query({ type: "read", path: "/a/b" }), { content: "two", revision: 3, instance: 2 });
  const remove = (path: string, expected?: number) =>
    at(0, { type: "remove", path, expected, holding: undefined });
  t.deepEqual(remove("/a"), { refused: "has-children" });
  t.deepEqual(remove("/a/b", 2), { refused: "conflict", revision: 3 });
  t.deepEqual(remove("/a/b", 3), { removed: true });
  t.deepEqual(remove("/a/b"), { removed: false });
  t.is(machine.query({ type: "read", path: "/a/b" }), null);
  // Made again, it is another one: what was expected of the first does not fit.
  t.deepEqual(write("/a/b"), { revision: 5, instance: 5 });
  t.deepEqual(write("/a/b", { expected: 3 }), { refused: "conflict", revision: 5 });
});

test("children are listed in pages, in order, each once", (t) => {
  const { machine, write } = scene();
  const all = Array.from({ length: 25 }, (_, i) => `n${(i * 7) % 25}`);
  for (const name of all) write(`/many/${name}`);
  const seen: string[] = [];
  for (let after: string | undefined; ;) {
    const page = machine.query({ type: "list", path: "/many", after, limit: 10 }) as {
      names: string[];
      next: string | undefined;
    };
    seen.push(...page.names);
    after = page.next;
    if (after === undefined) break;
  }
  t.deepEqual(seen, all.sort());
});

test("ephemeral files are removed with their session, and never earlier", (t) => {
  const { open, write, at, names } = scene();
  const [a, b] = [open("a"), open("b")];
  write("/up/a", { session: a });
  write("/up/b", { session: b });
  t.deepEqual(write("/up/a/x"), { refused: "ephemeral", path: "/up/a" });
  t.deepEqual(write("/up/a", { session: b }), { refused: "ephemeral", path: "/up/a" });
  at(900, { type: "keep-alive", session: a, live: [], upTo: 0 });
  t.like(names("/up"), { names: ["a", "b"] });
  at(1_000, { type: "keep-alive", session: a, live: [], upTo: 0 });
  t.like(names("/up"), { names: ["a", "b"] });
  at(1_001, { type: "keep-alive", session: a, live: [], upTo: 0 });
  t.like(names("/up"), { names: ["a"] });
  t.deepEqual(at(1_001, { type: "keep-alive", session: b, live: [], upTo: 0 }), { refused: "session" });
  at(1_002, { type: "close", session: a });
  t.like(names("/up"), { names: [] });
});

test("a lock is granted in the order of the requests, with increasing tokens", (t) => {
  const { open, acquire, at, grants } = scene();
  const [a, b, c] = [open("a"), open("b"), open("c")];
  t.deepEqual(acquire(a, 1), { token: 1 });
  t.deepEqual(acquire(a, 1), { token: 1 }, "asked again");
  t.deepEqual(acquire(b, 1), { heldBy: "a" });
  t.deepEqual(acquire(b, 1), { heldBy: "a" });
  t.deepEqual(acquire(c, 1), { heldBy: "a" });
  t.deepEqual(acquire(c, 2, false), { heldBy: "a" });
  at(0, { type: "release", session: a, request: 1 });
  at(0, { type: "release", session: a, request: 1 });
  at(0, { type: "release", session: b, request: 1 });
  at(0, { type: "release", session: c, request: 1 });
  t.deepEqual(
    grants.map(({ session, token }) => [session, token]),
    [
      [a, 1],
      [b, 2],
      [c, 3],
    ],
  );
  t.deepEqual(acquire(a, 2), { token: 4 });
});

test("a waiter that gives up leaves nothing behind, even if only the next renewal says so", (t) => {
  const { machine, open, acquire, at } = scene();
  const [a, b, c] = [open("a"), open("b"), open("c")];
  acquire(a, 1);
  acquire(b, 1);
  acquire(c, 1);
  at(0, { type: "release", session: b, request: 1 });
  t.deepEqual(at(0, { type: "keep-alive", session: c, live: [], upTo: 1 }), { claims: [] });
  at(0, { type: "release", session: a, request: 1 });
  for (const session of [a, b, c]) at(0, { type: "close", session });
  t.regex(String(machine.digest!()), /,0,0$/);
});

test("a late renewal does not end requests that it did not know", (t) => {
  const { open, acquire, at } = scene();
  const a = open("a");
  acquire(a, 2);
  t.deepEqual(at(0, { type: "keep-alive", session: a, live: [], upTo: 1 }), { claims: [[2, 1]] });
});

test("when a holder's lease ends, the next request gets the lock, and writes with the old token are refused", (t) => {
  const { open, acquire, at, grants } = scene();
  const [a, b] = [open("a"), open("b", 500)];
  acquire(a, 1);
  acquire(b, 1);
  const write = (token: number) =>
    at(1_200, {
      type: "write",
      path: "/x",
      content: "",
      expected: undefined,
      session: null,
      holding: { name: "lock", token },
    });
  t.deepEqual(write(1), { refused: "lock" });
  t.deepEqual(grants.at(-1), { session: b, request: 1, token: 2 });
  t.like(write(2), { instance: 3 });
});

test("a snapshot contains the whole state", async (t) => {
  const one = scene();
  const a = one.open("a");
  one.write("/x", { session: a, content: "kept" });
  one.acquire(a, 1);
  const other = scene();
  async function* chunks() {
    yield* one.machine.snapshot();
  }
  await other.machine.restore(chunks());
  t.is(other.machine.digest!(), one.machine.digest!());
  t.like(other.machine.query({ type: "read", path: "/x" }), { content: "kept", isEphemeral: true });
  t.deepEqual(
    other.machine.apply({ type: "keep-alive", session: a, live: [1], upTo: 1 }, { index: 9, time: 1 }),
    {
      claims: [[1, 2]],
    },
  );
});

test("the strictest holder limits the number of holders, in the order of the requests", (t) => {
  const { at, open, grants } = scene();
  const ask = (client: string, places: number) => {
    const session = open(client);
    const answer = at(0, {
      type: "acquire",
      session,
      request: 1,
      name: "lock",
      mayWait: true,
      places,
      delayMs: 0,
    });
    return { answer, release: () => at(0, { type: "release", session, request: 1 }) };
  };
  const shared = Number.MAX_SAFE_INTEGER;
  const [a, b, writer, late] = [ask("a", shared), ask("b", shared), ask("writer", 1), ask("late", shared)];
  t.deepEqual([a.answer, b.answer], [{ token: 1 }, { token: 1 }], "readers at the same time have one token");
  t.like(late.answer, { heldBy: "b" }, "a reader does not pass a writer that waits");
  a.release();
  t.is(grants.length, 2);
  b.release();
  t.is(grants.length, 3);
  writer.release();
  t.deepEqual(
    grants.map(({ token }) => token),
    [1, 1, 2, 3],
  );
  late.release();
  const three = [ask("d", 2), ask("e", 2), ask("f", 2)];
  t.deepEqual(
    three.map(({ answer }) => "token" in answer),
    [true, true, false],
  );
});

test("after the holder's lease has ended, the lock is granted only after the holder's delay", (t) => {
  const { at, open, grants } = scene();
  const [a, b] = [open("a", 0, 1_000), open("b", 0, 10_000)];
  const acquire = (session: number, time: number) =>
    at(time, { type: "acquire", session, request: 1, name: "lock", mayWait: true, places: 1, delayMs: 500 });
  acquire(a, 0);
  acquire(b, 0);
  const pass = (time: number) => at(time, { type: "keep-alive", session: b, live: [1], upTo: 1 });
  t.deepEqual(pass(1_001), { claims: [[1, 0]] });
  t.deepEqual(pass(1_500), { claims: [[1, 0]] });
  t.deepEqual(pass(1_501), { claims: [[1, 2]] });
  t.is(grants.length, 2);
  at(1_502, { type: "release", session: b, request: 1 });
  t.deepEqual(acquire(open("c", 1_503), 1_503), { token: 3 }, "let go in good order, it is free at once");
});

test("a transaction makes all changes or none", (t) => {
  const { machine, at, open, write, names } = scene();
  const session = open("a");
  write("/a", { content: "1" });
  write("/up/x", { session });
  const before = machine.query({ type: "changes", path: "/", after: 0 });
  const together = (...changes: ConditionalChange[]) =>
    at(0, { type: "together", changes, session, holding: undefined });
  const expected = undefined;
  const change = (path: string, content: string, isEphemeral = false) =>
    ({ type: "write", path, content, isEphemeral, expected }) as const;
  t.deepEqual(
    together(
      change("/a", "2"),
      change("/up/y", "", true),
      change("/new/b", "3"),
      { type: "remove", path: "/up/x", expected },
      { type: "check", path: "/a", expected: 1 },
    ),
    { refused: "conflict", revision: 4, at: 4, path: "/a" },
  );
  t.deepEqual(machine.query({ type: "changes", path: "/", after: 0 }), before);
  t.like(machine.query({ type: "read", path: "/a" }), { content: "1", revision: 1 });
  t.like(names("/"), { names: ["a", "up"] });
  t.like(names("/up"), { names: ["x"] });
  t.deepEqual(together(change("/a", "2"), { type: "remove", path: "/up/x", expected }), {
    revisions: [4, 0],
  });
  t.deepEqual(together(change("/up/y", "", true)), { revisions: [6] });
  at(0, { type: "close", session });
  t.like(names("/up"), { names: [] }, "the session owns what it wrote, and nothing that was undone");
});

test("a request that may not wait leaves nothing behind if the lock is busy", (t) => {
  const { grants, at, open, acquire } = scene();
  const [a, b] = [open("a"), open("b")];
  acquire(a, 1);
  for (const request of [1, 1, 2]) t.deepEqual(acquire(b, request, false), { heldBy: "a" });
  at(0, { type: "release", session: a, request: 1 });
  t.is(grants.length, 1);
  t.true("token" in acquire(a, 2, false));
  at(0, { type: "close", session: b });
  t.deepEqual(acquire(open("c"), 1, false), { heldBy: "a" });
});
