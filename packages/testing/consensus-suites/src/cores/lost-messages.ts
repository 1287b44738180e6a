import { deepEqual, equal, ok } from "node:assert/strict";
import type { LogCase } from "@coterie/log-engine/contract";
import type { MessageBody } from "@coterie/replication/internal";
import { commands } from "../../test/support/driven-cores.ts";
import { Losses, Table, type TriedCore } from "./table.ts";

const ids = ["a", "b", "c"];
/** How many messages of each kind are lost before the first arrives. */
const lostMax = 3;

/** The messages between leader and followers in every protocol. `transferRefused` has its own case. */
const kinds = [
  "appendRequest",
  "appendResponse",
  "heartbeat",
  "heartbeatResponse",
  "proposeRequest",
  "proposeResponse",
  "readRequest",
  "readResponse",
  "timeoutNow",
  "rollCall",
];

/** Loses some messages of each kind, in a run that needs all kinds. */
export function lostMessages<Body extends MessageBody>(
  tried: TriedCore<Body>,
  own: readonly string[],
): LogCase[] {
  const cases = [...kinds, ...own].map((kind) => ({
    name: `the group recovers from lost ${kind} messages`,
    run: () => live(tried, kind),
  }));
  return [
    ...cases,
    { name: "the group recovers from a lost transferRefused message", run: () => refuse(tried) },
  ];
}

/** A leader transfers the leadership to a member that has just returned with a new disk. The member's refusal is lost. */
function refuse<Body extends MessageBody>({ make, ...tried }: TriedCore<Body>): void {
  let disks = 0;
  const restarted: TriedCore<Body>["make"] = (options, random, ...rest) =>
    make(options, random.fork(`disk ${disks}`), ...rest);
  const table = new Table({ ...tried, make: restarted }, ids, { marksFolder: true });
  table.pass(10_000);
  const leader = table.leader!;
  const other = ids.find((id) => id !== leader.id)!;
  disks++;
  table.join(other);
  const losses = new Losses<Body>(({ message }) => message.body?.$case === "transferRefused");
  leader.core.transferLeadership(other, table.now);
  table.propose(leader.id, "x");
  table.pass(3_000, losses.arrives);
  ok(losses.lost > 0, "no member refused");
  equal(leader.is.role, "leader");
  deepEqual(commands(leader), ["x"]);
}

function live<Body extends MessageBody>(tried: TriedCore<Body>, kind: string): void {
  const table = new Table(tried, ids, { marksFolder: true });
  const losses: Losses<Body> = new Losses(
    ({ message }): boolean => message.body?.$case === kind && losses.lost < lostMax,
  );
  const { arrives } = losses;
  const pass = (ms: number): void => table.pass(ms, arrives);
  const follower = (): string => ids.find((id) => table.get(id).is.role !== "leader")!;
  pass(10_000);
  ok(table.leader, "there is no leader");

  // Writes and reads at a follower. The leader changes twice, first by a transfer and then by a crash.
  for (const text of ["x", "y", "z"]) {
    const asked = follower();
    table.propose(asked, text);
    const ticket = table.get(asked).core.read(table.now);
    table.drain(asked);
    const answered = ready(table, asked, ticket, arrives);
    ok(answered, `the read after ${text} was not answered`);
    if (text === "x") table.leader!.core.transferLeadership(undefined, table.now);
    if (text === "y") table.restart(table.leader!.id);
    pass(5_000);
  }
  ok(losses.lost > 0, `no ${kind} was sent`);
  for (const id of ids) deepEqual(commands(table.get(id)).slice(-1), ["z"], id);
  const whole = ids.filter((id) => table.get(id).epoch === 1);
  for (const id of whole) deepEqual(commands(table.get(id)), ["x", "y", "z"], id);
}

/** Lets time pass until a read is confirmed. Returns false if that takes too long. */
function ready<Body extends MessageBody>(
  table: Table<Body>,
  id: string,
  ticket: number,
  arrives: Losses<Body>["arrives"],
): boolean {
  for (let tries = 0; tries < 100; tries++) {
    table.settle(arrives);
    if (table.get(id).own.some((effect) => effect.type === "read-ready" && effect.ticket === ticket))
      return true;
    table.pass(50, arrives);
  }
  return false;
}
