import { deepEqual, equal } from "node:assert/strict";
import type { LogCase } from "@coterie/log-engine/contract";
import type { MessageBody } from "@coterie/replication/internal";
import { Table, type TriedCore } from "./table.ts";

const lengthMax = 3;
const termsMax = 3;

/** Every log of at most `length` entries, each given as the list of its entries' terms. */
function* logs(length: number = lengthMax, first = 1): Generator<readonly number[]> {
  yield [];
  if (length === 0) return;
  for (let term = first; term <= termsMax; term++)
    for (const rest of logs(length - 1, term)) yield [term, ...rest];
}

/** Whether two logs can exist in one group. If they agree on an entry, they agree on all entries before it (log matching). */
function belongTogether(one: readonly number[], other: readonly number[]): boolean {
  const last = one.findLastIndex((term, i) => term === other[i]);
  return one.slice(0, last + 1).every((term, i) => term === other[i]);
}

/**
 * A leader makes a follower's log equal to its own, whatever the two logs contain and however much the leader has compacted. A
 * majority has the leader's log, so entries that only the follower has were never committed.
 */
export function synchronisation<Body extends MessageBody>(tried: TriedCore<Body>): LogCase[] {
  return [...logs()].map((leaders) => ({
    name: `a leader with a log of terms [${leaders}] makes every follower's log equal, by entries or a snapshot`,
    run() {
      for (const followers of logs()) {
        if (!belongTogether(leaders, followers)) continue;
        for (let compacted = 0; compacted <= leaders.length + 1; compacted += 2)
          synchronise(tried, leaders, followers, compacted);
      }
    },
  }));
}

function synchronise<Body extends MessageBody>(
  tried: TriedCore<Body>,
  leaders: readonly number[],
  followers: readonly number[],
  compacted: number,
): void {
  const { termOf = (n) => n } = tried;
  const table = new Table(tried, ["a", "b", "c"]);
  for (const [id, log] of Object.entries({ a: leaders, b: leaders, c: followers }))
    table.remember(id, log.map(termOf), termOf(termsMax));
  const together = ({ from, to }: { from: string; to: string }): boolean => from !== "c" && to !== "c";
  // The follower is down until the leader is elected and has compacted its log.
  table.now += 10_000;
  table.get("a").core.campaign(table.now);
  table.drain("a");
  table.settle(together);
  table.pass(500, together);
  const what = `leader [${leaders}], compacted up to ${compacted}, follower [${followers}]`;
  equal(table.get("a").is.role, "leader", what);
  if (compacted > 0) {
    table.takeSnapshot("a");
    table.get("a").core.compact(compacted);
  }
  table.pass(1_500);
  // Only compare entries that no snapshot has replaced.
  const from = Math.max(...["a", "c"].map((id) => table.get(id).is.log.base.index)) + 1;
  const terms = (id: string): unknown[] => {
    const { log } = table.get(id).is;
    return [log.lastIndex, ...Array.from({ length: log.lastIndex - from + 1 }, (_, i) => log.term(from + i))];
  };
  deepEqual(terms("c"), terms("a"), what);
  equal(table.get("c").is.commitIndex, table.get("a").is.commitIndex, what);
}
