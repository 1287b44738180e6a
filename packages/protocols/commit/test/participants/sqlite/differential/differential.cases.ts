import { depth } from "@coterie/test-support";
import test from "ava";
import { compareWithSqlite } from "./compare.ts";

test.serial(
  "drawn transactions leave the same database as in plain SQLite, and no ordinary one is refused",
  async (t) => {
    const counts = new Map();
    for (let seed = 1; seed <= depth(200); seed++) await compareWithSqlite(seed, counts);
    t.true(counts.get("committed") > counts.get("transactions") / 2);
    t.true(counts.get("killed after the vote") > 0);
  },
);
