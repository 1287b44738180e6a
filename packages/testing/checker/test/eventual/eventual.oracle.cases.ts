// The checks of eventual consistency and of sessions, against their definitions. Histories are in any order, and times collide.
import { deepEqual } from "node:assert/strict";
import { Situations } from "@coterie/test-support/situations";
import test from "ava";
import {
  checkConvergence,
  checkCounter,
  checkLogSessions,
  checkSet,
  checkVersionSessions,
} from "../../src/index.ts";
import { createRandom } from "../support/arbitrary.ts";

/** Compares a check with its definition for drawn histories. Each finding is a text, and must occur at least once. */
function compare(t, kinds, drawCall, check, define) {
  const situations = new Situations(...kinds, "none");
  const { emitWarning } = process;
  process.emitWarning = () => {};
  try {
    for (let seed = 1; seed <= 500; seed++) {
      const random = createRandom(seed);
      const pick = (items) => items[Math.floor(random() * items.length)];
      const free = new Map();
      const history = Array.from({ length: 8 }, (_, i) => {
        const process = pick([1, "1", 1, 2]);
        const invokedAt = (free.get(process) ?? -3) + pick([0, 1]);
        const completedAt = invokedAt + pick([1, 2, 4]);
        free.set(process, completedAt);
        const outcome = pick(["ok", "ok", "ok", "ok", "unknown", "failed"]);
        return { process, invokedAt, completedAt, outcome, ...drawCall(pick, i), place: random() };
      }).sort((a, b) => a.place - b.place);
      const settledAt = pick([0, 1, 3]);
      const { findings, ok } = check(history, { settledAt });
      const all = history.map((one, index) => ({ ...one, ...one.input, index }));
      const expected = [...new Set(define(all, settledAt))].sort();
      const found = new Set(findings.map(({ kind, operations }) => `${kind} ${operations.at(-1)}`));
      deepEqual([[...found].sort(), ok], [expected, expected.length === 0], `seed ${seed}`);
      for (const text of expected) situations.reach(text.split(" ")[0]);
      situations.reach("none", ok);
    }
  } finally {
    process.emitWarning = emitWarning;
  }
  t.deepEqual(situations.missed, []);
}

const isOk = ({ outcome }) => outcome === "ok";
const maySee = (read, write) => write.outcome !== "failed" && write.invokedAt <= read.completedAt;
const mustSee = (read, write, settledAt) =>
  isOk(write) &&
  read.invokedAt >= settledAt &&
  write.completedAt < read.invokedAt + (read.invokedAt === settledAt);
const where = (condition, kind, { index }) => (condition ? [`${kind} ${index}`] : []);

test("set: exactly the reads that lack a kept member or have an impossible one are reported", (t) => {
  const values = [0, "0", null];
  const draw = (pick) => {
    const input = { op: pick(["add", "add", "add", "remove", "read", "contains"]), value: pick(values) };
    return {
      input,
      output: input.op === "read" ? pick([[], [0], ["0", 0], [null, 0, null]]) : pick([true, false]),
    };
  };
  compare(t, ["lost", "unexpected", "duplicate"], draw, checkSet, (all, settledAt) =>
    all.filter(isOk).flatMap((read) => {
      if (read.op !== "read" && read.op !== "contains") return [];
      const members = read.op === "read" ? read.output : read.output ? [read.value] : [];
      return (read.op === "read" ? values : [read.value]).flatMap((value) => {
        const of = (op) =>
          all.filter((one) => one.op === op && one.value === value && one.outcome !== "failed");
        const count = members.filter((one) => one === value).length;
        const isKept = of("remove").length === 0 && of("add").some((add) => mustSee(read, add, settledAt));
        return [
          ...where(count === 0 && isKept, "lost", read),
          ...where(count > 0 && !of("add").some((add) => maySee(read, add)), "unexpected", read),
          ...where(count > 1, "duplicate", read),
        ];
      });
    }),
  );
});

test("counter: exactly the reads outside of the possible sums are reported", (t) => {
  const draw = (pick) => ({
    input: { op: pick(["add", "add", "read"]), by: pick([1, 1, 2, -1, 0]) },
    output: pick([-1, 0, 1, 2, 3]),
  });
  compare(t, ["out-of-bounds"], draw, checkCounter, (all, settledAt) =>
    all.flatMap((read) => {
      if (read.op !== "read" || !isOk(read)) return [];
      let sums = [0];
      for (const add of all.filter((one) => one.op === "add" && maySee(read, one)))
        sums = sums.flatMap((sum) => (mustSee(read, add, settledAt) ? [sum + add.by] : [sum, sum + add.by]));
      return where(read.output < Math.min(...sums) || read.output > Math.max(...sums), "out-of-bounds", read);
    }),
  );
});

test("convergence: exactly the subjects whose settled reads differ are reported", (t) => {
  const draw = (pick) => ({
    input: { key: pick([0, "0", "", undefined]) },
    output: pick([[1], [1], "[1]", null]),
  });
  const check = (history, options) => {
    const { findings, ok } = checkConvergence(history, { ...options, subject: ({ key }) => key });
    return {
      ok,
      findings: findings.flatMap(({ kind, operations }) =>
        operations.map((one) => ({ kind, operations: [one] })),
      ),
    };
  };
  compare(t, ["diverged"], draw, check, (all, settledAt) => {
    const reads = all.filter((one) => isOk(one) && one.key !== undefined && one.invokedAt >= settledAt);
    const differ = (a, b) => a.key === b.key && JSON.stringify(a.output) !== JSON.stringify(b.output);
    return reads.flatMap((read) =>
      where(
        reads.some((other) => differ(read, other)),
        "diverged",
        read,
      ),
    );
  });
});

const guarantees = {
  "write read": "read-your-writes",
  "read read": "monotonic-reads",
  "write write": "monotonic-writes",
  "read write": "writes-follow-reads",
};

/** The earlier operations of the same session on the same object, in order. */
const pastOf = (all, { process, object, invokedAt }) =>
  all
    .filter(
      (one) => isOk(one) && one.process === process && one.object === object && one.invokedAt < invokedAt,
    )
    .sort((a, b) => a.invokedAt - b.invokedAt);

test("versions: exactly the operations that fall behind any earlier one of their session are reported", (t) => {
  const draw = (pick) => ({
    input: { object: pick([0, 0, 0, "0"]), type: pick(["read", "write"]), version: pick([0, 1, 2, 10]) },
  });
  const check = (history) => checkVersionSessions(history, (input) => input);
  compare(t, Object.values(guarantees), draw, check, (all) =>
    all.filter(isOk).flatMap((later) =>
      pastOf(all, later).flatMap(({ type, version }) => {
        const isBehind = later.type === "read" ? later.version < version : later.version <= version;
        return where(isBehind, guarantees[`${type} ${later.type}`], later);
      }),
    ),
  );
});

test("logs: exactly the reads that lack or misplace a write that a session depends on are reported", (t) => {
  const draw = (pick, id) => {
    const ids = [...new Set([0, 1, 2].map(() => pick([0, 1, 2, 3, 4])))];
    return {
      input: {
        object: pick([0, 0, 0, "0"]),
        type: pick(["read", "write"]),
        id,
        ids,
        ordered: pick([true, false]),
      },
    };
  };
  const check = (history) => checkLogSessions(history, (input) => input);
  compare(t, Object.values(guarantees), draw, check, (all) =>
    all.flatMap((read) => {
      if (read.type !== "read" || !isOk(read)) return [];
      const idsOf = (one) => (one.type === "read" ? one.ids : [one.id]);
      const past = pastOf(all, read);
      const own = past
        .filter((one) => one.type === "write" || one === past.findLast(({ type }) => type === "read"))
        .flatMap((one) =>
          where(
            idsOf(one).some((id) => !read.ids.includes(id)),
            guarantees[`${one.type} read`],
            read,
          ),
        );
      const seen = all.filter(
        (one) => isOk(one) && one.type === "write" && one.object === read.object && read.ids.includes(one.id),
      );
      const ofOthers = seen.flatMap((write) => {
        const before = pastOf(all, write);
        const shown = read.ordered ? read.ids.slice(0, read.ids.indexOf(write.id) + 1) : read.ids;
        return before
          .slice(
            Math.max(
              0,
              before.findLastIndex(({ type }) => type === "write"),
            ),
          )
          .flatMap((one) =>
            where(
              idsOf(one).some((id) => !shown.includes(id)),
              guarantees[`${one.type} write`],
              read,
            ),
          );
      });
      return [...own, ...ofOthers];
    }),
  );
});
