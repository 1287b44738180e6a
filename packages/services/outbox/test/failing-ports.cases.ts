import { deepEqual } from "node:assert/strict";
import { DatabaseSync } from "node:sqlite";
import { OutsideLog } from "@coterie/log-engine/test/outside-log";
import { createQueues } from "@coterie/queue";
import { World } from "@coterie/simulation";
import { workAndRecover } from "@coterie/simulation/test/recovery";
import { failEveryCall } from "@coterie/test-support/failing-ports";
import test from "ava";
import { openOutbox } from "../src/outbox.ts";
import { Layout } from "../src/table.ts";

const dialect = { now: "now()", idType: "INTEGER PRIMARY KEY", bytesType: "BLOB" };
const layout = new Layout("outbox", { ...dialect, random: "hex(randomblob(16))" });

test.serial("a relay goes on after any failed call of its database or its queues [slow]", async (t) => {
  const problems = await failEveryCall(
    async (ports) => {
      using sqlite = new DatabaseSync(":memory:");
      const query = async ([sql, values = []]) => sqlite.prepare(sql).all(...values);
      const database = {
        ...ports.watch("database", { query, write: (sql) => query([sql]) }),
        text: (value) => `'${value.replaceAll("'", "''")}'`,
      };
      const log = new OutsideLog();
      using world = new World({
        seed: "ports",
        nodes: 1,
        async start(host, voters) {
          const outbox = await openOutbox(database, layout, () => {});
          const queues = ports.watch("queues", await createQueues(host, { log: log.on(host), voters }));
          outbox.relay(host, { queues }, { leaseMs: 1_500, retryMs: 200, onError() {} });
          return queues;
        },
      });
      log.world = world;
      sqlite.function("now", () => 1_600_000_000_000 + Math.floor(world.now));
      sqlite.exec(layout.create);
      const work = (_, round) => query(layout.insert("message", "mail", round, { key: "ann" }));
      await workAndRecover(world, ports, work, 3_000);
      const { messages } = await world.call("n1", (queues) => queues.existing("mail").list());
      deepEqual(
        messages.toSorted((a, b) => a.id - b.id).map(({ body }) => body),
        [0, 1, 2],
      );
      deepEqual(await query(["SELECT id FROM outbox"]), []);
    },
    { only: / at outbox\// },
  );
  t.deepEqual(problems, []);
});
