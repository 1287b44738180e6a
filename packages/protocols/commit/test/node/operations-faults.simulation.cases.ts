// Transactions, repeated with a fault at each write and each message.
import { deepEqual, equal, ok } from "node:assert/strict";
import { faultAtEveryStep, World } from "@coterie/simulation";
import { settles, started } from "@coterie/simulation/test/waiting";
import { depth } from "@coterie/test-support";
import test from "ava";
import { commitInvariants } from "../../simulation/invariants.ts";
import { startMember, storeAt } from "../../simulation/member.ts";

/** A transaction with a key is always decided by its coordinator, so the other protocols get none. */
const protocols = {
  "two-phase commit with a key": { sites: ["n2", "n3"], key: "order 7", trialsMax: depth(8) },
  "one participant": { sites: ["n2"], trialsMax: depth(3) },
  "three-phase commit": {
    sites: ["n2", "n3"],
    options: () => ({ termination: "quorum" }),
    trialsMax: depth(4),
  },
  "Paxos Commit": {
    sites: ["n2", "n3"],
    options: (acceptors) => ({ termination: "paxos", acceptors }),
    trialsMax: depth(4),
  },
};

for (const [name, { sites, key, options, trialsMax }] of Object.entries(protocols))
  test.serial(
    `${name}: all participants have what the caller was told, and keep no locks [slow]`,
    async (t) => {
      /** Adds a number to the list of each participant. Returns the lists from before. */
      const append = (number) => (tx) =>
        Promise.all(
          sites.map(async (id) => {
            const store = tx.on(storeAt(id));
            const list = (await store.get("list")) ?? [];
            await store.put("list", [...list, number]);
            return list;
          }),
        );
      const counts = await faultAtEveryStep({
        async prepare() {
          const [{ check }] = commitInvariants();
          const violations = new Set();
          const world = new World({
            seed: "operations",
            nodes: sites.length + 1,
            start: (host, nodes) => startMember(host, options?.(nodes)),
            observe: (member, id) => violations.add(check(member, id)),
          });
          await started(world);
          return { world, at: "n1", violations, statuses: [] };
        },
        async call({ coordinator }, { statuses }) {
          const number = statuses.push("in-doubt") - 1;
          const { status, error } = await coordinator.transaction(append(number), { key, timeoutMs: 3_000 });
          statuses[number] = status;
          if (status !== "committed") throw new Error(status, { cause: error });
        },
        atOnce: (_, __, trial) => trial.cutPower(),
        async check(_, { world, violations, statuses }) {
          if (key)
            equal(
              (await world.call("n1", ({ coordinator }) => coordinator.transaction(append(9), { key })))
                .status,
              "committed",
            );
          for (const id of sites)
            await settles(world, id, ({ coordinator }) => deepEqual(coordinator.inDoubt(), []));
          const { status, result } = await world.call("n2", ({ coordinator }) =>
            coordinator.transaction(append(9)),
          );
          equal(status, "committed");
          const [list] = result;
          deepEqual(
            result,
            sites.map(() => [...new Set(list)]),
          );
          for (const number of list) ok(["committed", "in-doubt"].includes(statuses[number]));
          if (key) equal(list.length, 1);
          else
            for (const [number, status] of statuses.entries())
              ok(status !== "committed" || list.includes(number));
          deepEqual([...violations], [undefined]);
        },
        faults: ["kill", "power", "error", "slow", "twice"],
        only: ({ type }) => process.env.EVERY_PLACE !== undefined || type === "sync",
        trialsMax,
        slowMs: 1_000,
        downMs: 200,
      });
      t.true(counts.trials >= trialsMax);
    },
  );
