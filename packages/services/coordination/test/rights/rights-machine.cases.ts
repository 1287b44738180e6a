import test from "ava";
import type { Changes } from "../../src/core/history.ts";
import { type Command, coordinationMachine, type Query, type Result } from "../../src/core/machine.ts";

/** The state machine alone; `as` is the client, or undefined for a member. */
function scene() {
  const machine = coordinationMachine({ granted: () => {}, changed: () => {}, awaited: () => {} });
  let index = 0;
  const at = (command: Command): Result => machine.apply(command, { index: ++index, time: 0 });
  const write = (path: string, content = "", as?: string) =>
    at({
      type: "write",
      path,
      content,
      expected: undefined,
      session: null,
      holding: undefined,
      ...(as && { as }),
    });
  const remove = (path: string, as: string) =>
    at({ type: "remove", path, expected: undefined, holding: undefined, as });
  const rule = (path: string, acl: object, as?: string, expected?: number) =>
    at({ type: "acl", path, acl, expected, ...(as && { as }) });
  const ask = (query: Query) => machine.query(query);
  const names = (path: string, as: string, limit = 10, after?: string) =>
    ask({ type: "list", path, after, limit, as });
  const open = (client: string) =>
    (at({ type: "open", client, ttlMs: 1_000 }) as { session: number }).session;
  write("/acl/readers", "eva\n");
  write("/acl/writers", "eva  tom");
  write("/acl/all", "*");
  return { at, write, remove, rule, ask, names, open };
}

const denied = (right: string, path: string) => ({ refused: "denied", right, path });

test("new files inherit the rights of their folder; changing them increases their revision, and needs a right", (t) => {
  const { write, rule, ask } = scene();
  const { aclRevision } = rule("/team", { read: "readers", write: "writers", change: "readers" }) as {
    aclRevision: number;
  };
  t.true("revision" in write("/team/a/b", "1", "tom"));
  t.like(ask({ type: "acl", path: "/team/a/b" }), { read: "readers", write: "writers", revision: 0 });
  t.deepEqual(write("/team/a/b", "2", "sue"), denied("write", "/team/a/b"));
  t.deepEqual(ask({ type: "read", path: "/team/a/b", as: "tom" }), denied("read", "/team/a/b"));
  t.deepEqual(rule("/team/a/b", { read: "all" }, "tom"), denied("change", "/team/a/b"));
  const changed = rule("/team/a/b", { read: "all" }, "eva", 0) as { aclRevision: number };
  t.true(changed.aclRevision > aclRevision);
  t.deepEqual(rule("/team/a/b", {}, undefined, 0), { refused: "conflict", revision: changed.aclRevision });
  t.like(ask({ type: "read", path: "/team/a/b", as: "tom" }), { content: "1" });
  t.deepEqual(write("/team/a/b", "3", "eva"), denied("write", "/team/a/b"));
});

test("listings and watches reveal no files that the client may not read, existing or removed", (t) => {
  const { write, rule, ask, names, at } = scene();
  rule("/box", { read: "all", write: "all" });
  for (const name of ["a", "b", "c", "d", "e"]) {
    if ("bde".includes(name)) rule(`/box/${name}`, { read: "readers" });
    write(`/box/${name}`);
  }
  t.deepEqual(names("/box", "tom"), { names: ["a", "c"], next: undefined });
  t.deepEqual(names("/box", "tom", 1), { names: ["a"], next: "a" });
  t.deepEqual(names("/box", "eva", 2, "b"), { names: ["c", "d"], next: "d" });
  at({ type: "remove", path: "/box/b", expected: undefined, holding: undefined });
  const seen = (as: string) => {
    const { changes } = ask({ type: "changes", path: "/box", after: 0, as }) as Changes;
    return [...new Set(changes.map(({ path }) => path))];
  };
  t.deepEqual(seen("tom"), ["/box", "/box/a", "/box/c"]);
  t.deepEqual(seen("eva"), ["/box", "/box/a", "/box/b", "/box/c", "/box/d", "/box/e"]);
});

test("a client can only use its own session, and locks that it may write", (t) => {
  const { at, open, rule } = scene();
  rule("/locks/night", { write: "writers" });
  const session = open("eva");
  const acquire = (name: string, as: string) =>
    at({ type: "acquire", session, request: 1, name, mayWait: true, places: 1, delayMs: 0, as });
  t.deepEqual(acquire("night", "tom"), { refused: "session" });
  t.deepEqual(acquire("day", "eva"), denied("write", "/locks/day"));
  t.true("token" in acquire("night", "eva"));
  t.deepEqual(at({ type: "close", session, as: "tom" }), { refused: "session" });
});

test("a client with the right to write to the root cannot add itself to a list, or remove files of others", (t) => {
  const machine = coordinationMachine({ granted: () => {}, changed: () => {}, awaited: () => {} });
  const write = (path: string, as?: string) =>
    machine.apply(
      {
        type: "write",
        path,
        content: "*",
        expected: undefined,
        session: null,
        holding: undefined,
        ...(as && { as }),
      },
      { index: 1, time: 0 },
    );
  machine.apply(
    { type: "acl", path: "/", acl: { write: "all" }, expected: undefined },
    { index: 1, time: 0 },
  );
  t.deepEqual(write("/acl/all", "tom"), denied("write", "/acl/all"));
  write("/acl/all");
  t.deepEqual(write("/acl/others", "tom"), denied("write", "/acl/others"));
  t.true("revision" in write("/free", "tom"));

  const { remove, rule } = scene();
  rule("/box", { write: "all" });
  rule("/box/a", { write: "writers" });
  t.deepEqual(remove("/box/a", "sue"), denied("write", "/box/a"));
  t.deepEqual(remove("/box/a", "tom"), { removed: true });
  rule("/box/b", { write: "all" });
  rule("/box", { write: "writers" });
  t.deepEqual(remove("/box/b", "sue"), denied("write", "/box"));
});
