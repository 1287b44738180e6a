import test from "ava";
import { code, op } from "../../src/core/codes.ts";
import type { Command, Operation } from "../../src/core/commands.ts";
import { JuteReader } from "../../src/jute/reader.ts";
import { JuteWriter } from "../../src/jute/writer.ts";
import { creating, deleting, setting } from "../support/client.ts";
import { history } from "../support/history.ts";
import { apply, contents, machine, restored } from "../support/machines.ts";

// Bugs that ZooKeeper has had in its tree and its sessions, by their numbers in its issue tracker. Those of its protocol are in the
// tests of @coterie/zab.

const session = 72_057_594_037_927_937n;
const connect = (connection: string, isNew: boolean): Command => ({
  type: "connect",
  session,
  password: new Uint8Array(16),
  timeoutMs: 30_000,
  connection,
  isNew,
});
const write = (connection: string, ...operations: readonly Operation[]): Command => ({
  type: "write",
  session,
  connection,
  who: [{ scheme: "ip", id: "127.0.0.1" }],
  now: 0,
  operations,
});

test("3145, 3249, 1046: restoring any snapshot and replaying the rest gives the same counters as replaying everything", async (t) => {
  const whole = machine();
  apply(whole, history);
  for (let from = 0; from <= history.length; from++) {
    const before = machine();
    apply(before, history.slice(0, from));
    const after = await restored(before);
    apply(after, history.slice(from), from);
    t.deepEqual(contents(after), contents(whole), `from entry ${from} on`);
  }
});

test("2355, 3144, 3471: ephemeral nodes are deleted with their session, also at a server restored from a snapshot", async (t) => {
  const before = machine();
  apply(before, [connect("a", true), write("a", [op.create, creating("/mine", "", 1).finish()])]);
  const after = await restored(before);
  for (const one of [before, after]) {
    apply(one, [{ type: "close", session }], 2);
    t.false(one.state.tree.nodes.has("/mine"));
    const [late] = apply(one, [write("a", [op.create, creating("/late", "", 1).finish()])], 3);
    t.is(late!.refused, "session");
    t.is(one.state.tree.ephemerals.size, 0);
  }
});

test("1624: a failed transaction uses no sequential number", (t) => {
  const one = machine();
  const multi = new JuteWriter();
  for (const [type, record] of [
    [op.create, creating("/n-", "", 2)],
    [op.delete, deleting("/none")],
  ] as const)
    multi.int(type).bool(false).int(-1).raw(record.finish());
  multi.int(-1).bool(true).int(-1);
  const queued: Operation = [op.create, creating("/n-", "", 2).finish()];
  const [, answer] = apply(one, [connect("a", true), write("a", queued, [op.multi, multi.finish()], queued)]);
  const names = [0, 2].map((i) => new JuteReader(answer!.replies[i]![2]).text());
  t.is(Number(names[1]!.slice(3)), Number(names[0]!.slice(3)) + 1);
});

test("710: a client is not locked out if its first connection attempt arrives after its second", (t) => {
  const one = machine();
  const set: Operation = [op.setData, setting("/", "x").finish()];
  const answers = apply(one, [
    connect("first", true),
    connect("second", false),
    connect("late", false),
    write("second", set),
    connect("third", false),
    write("third", set),
  ]);
  t.is(answers[3]!.refused, "moved");
  t.is(answers[5]!.replies[0]![0], code.ok);
});
