import { deepEqual, equal, ok } from "node:assert/strict";
import type { LogCase } from "@coterie/log-engine/contract";
import type { MessageBody } from "@coterie/replication/internal";
import { commands } from "../../test/support/driven-cores.ts";
import { Table, type TriedCore } from "./table.ts";

const ids = ["a", "b", "c"];

/** Cases for members that were started with different lists of first members. */
export function firstMembers<Body extends MessageBody>(tried: TriedCore<Body>): LogCase[] {
  /** A group in which some members have a list of their own. */
  const group = (odd: readonly string[], marksFolder: boolean): Table<Body> => {
    const make: TriedCore<Body>["make"] = (options, random, recovered, now) => {
      const own = { ...recovered.configuration, firstMembers: `only ${options.id}` };
      const configuration = odd.includes(options.id) ? own : recovered.configuration;
      return tried.make(options, random, { ...recovered, configuration }, now);
    };
    return new Table({ ...tried, make }, ids, { firstMembers: "a, b, c", marksFolder });
  };
  const mustStop = (table: Table<Body>, id: string): boolean =>
    table.get(id).own.some((effect) => effect.type === "disagreement" && effect.stops);
  return [
    {
      name: "a member with other first members neither votes nor receives entries, and is told to stop",
      run() {
        for (const odd of ids)
          for (const marksFolder of [false, true]) {
            const table = group([odd], marksFolder);
            table.pass(10_000);
            const { leader } = table;
            // With marks, the other two wait for it.
            equal(
              leader !== undefined && leader.id !== odd,
              !marksFolder,
              `${odd} differs, and ${leader?.id} leads`,
            );
            table.propose((leader ?? table.get(odd)).id, "x");
            table.pass(1_000);
            for (const id of ids) deepEqual(commands(table.get(id)), id === odd || marksFolder ? [] : ["x"]);
            deepEqual(
              ids.filter((id) => mustStop(table, id)),
              [odd],
            );
          }
      },
    },
    {
      name: "no leader is elected if all members have different first members",
      run() {
        const table = group(ids, false);
        table.pass(10_000);
        equal(table.leader, undefined);
        ok(ids.some((id) => mustStop(table, id)));
      },
    },
  ];
}
