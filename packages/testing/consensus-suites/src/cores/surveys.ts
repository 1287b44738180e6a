import { equal, ok } from "node:assert/strict";
import type { LogCase } from "@coterie/log-engine/contract";
import type { MessageBody } from "@coterie/replication/internal";
import { Table, type TriedCore } from "./table.ts";

/** Cases for reads without a leader. */
export function surveys<Body extends MessageBody>(tried: TriedCore<Body>): LogCase[] {
  const five = ["a", "b", "c", "d", "e"];
  const without =
    (...gone: readonly string[]) =>
    ({ from, to }: { from: string; to: string }): boolean =>
      !gone.includes(from) && !gone.includes(to);

  /** Returns the read index of a confirmed read, or undefined. */
  const readAt = (table: Table<Body>, id: string): (() => number | undefined) => {
    const member = table.get(id);
    const ticket = member.core.read(table.now);
    table.drain(id);
    return () => {
      const found = member.own.find((effect) => effect.type === "read-ready" && effect.ticket === ticket);
      return found?.type === "read-ready" ? found.index : undefined;
    };
  };

  /** Advances the clock of one member only. That member repeats its requests, and no other member starts an election. */
  const askAgain = (table: Table<Body>, id: string, arrives: ReturnType<typeof without>): void => {
    for (let i = 0; i < 4; i++) {
      table.now += 100;
      table.get(id).core.advance(table.now);
      table.drain(id);
      table.settle(arrives);
      table.drop();
    }
  };

  const led = (): Table<Body> => {
    const table = new Table(tried, five);
    table.elect("a");
    table.propose("a", "x");
    table.pass(500);
    return table;
  };

  return [
    {
      name: "a read needs no leader if a quorum has no entries beyond the known commit index",
      run() {
        const table = led();
        const ready = readAt(table, "b");
        askAgain(table, "b", without("a", "e"));
        equal(ready(), table.get("b").is.commitIndex);
      },
    },
    {
      name: "a read without a leader waits until a quorum answers",
      run() {
        const table = led();
        const ready = readAt(table, "b");
        askAgain(table, "b", without("a", "d", "e"));
        equal(ready(), undefined);
      },
    },
    {
      name: "a read waits for a leader if every quorum has a member with later entries",
      run() {
        const table = led();
        // The entry is committed, but b has not learned that, so b's state is stale.
        table.propose("a", "y");
        table.settle(without("b"));
        table.drop();
        equal(table.get("a").is.commitIndex, 3);
        const ready = readAt(table, "b");
        askAgain(table, "b", without("a"));
        equal(ready(), undefined);
        table.pass(10_000, without("a"));
        table.propose("b", "z");
        table.pass(1_000, without("a"));
        ok(table.get("b").is.commitIndex > 3, "the next leader continues");
      },
    },
    {
      name: "members that were replaced cannot confirm a read",
      run() {
        const table = new Table(tried, ["a", "b", "c"]);
        table.elect("a");
        table.pass(500);
        for (const id of ["d", "e"]) table.join(id);
        const voters = ["a", "d", "e"].map((id) => ({ id, address: "" }));
        table.get("a").core.changeMembers({ voters, learners: [] }, table.now);
        table.drain("a");
        table.pass(500, without("b"));
        table.propose("a", "x");
        table.pass(500, without("b"));
        equal(table.get("a").is.members.voters.join(), "a,d,e");
        // c knows about the membership change, but b does not.
        const ready = readAt(table, "b");
        askAgain(table, "b", without("a", "d", "e"));
        equal(ready(), undefined);
      },
    },
  ];
}
