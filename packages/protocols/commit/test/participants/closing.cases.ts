// A coordinator closes while a transaction is unfinished. The servers are fakes.
import { createHost } from "@coterie/host";
import { temporaryFolder, until } from "@coterie/test-support";
import test from "ava";
import { createCoordinator, mysql, postgres } from "../../src/index.ts";
import { FakeMysql, FakePostgres } from "../support/fake-servers.ts";
import { id } from "../support/virtual-time.ts";

for (const [Server, create] of [
  [FakePostgres, postgres],
  [FakeMysql, mysql],
])
  test(`${Server.name}: a closed coordinator keeps no connection, and its prepared transaction stays`, async (t) => {
    const server = new Server();
    const database = create({ name: "db", pool: server.pool });
    const silent = {
      name: "silent",
      session: (perform) => perform,
      recover: async () => [],
      perform: async () => null,
      prepare: () => new Promise(() => {}),
      commit: async () => {},
      abort: async () => {},
    };
    await using host = await createHost({
      id: "a",
      listen: "tcp://127.0.0.1:*",
      directory: temporaryFolder(t),
    });
    const coordinator = await createCoordinator(host, { participants: [database, silent] });
    const outcome = coordinator.transaction((tx) =>
      Promise.all([tx.on(database).query("UPDATE"), tx.on(silent)(1)]),
    );
    await until(() => coordinator.inDoubt().length === 1);
    t.is(server.inUse, 1);
    host.fail(new Error("The disk has failed."));
    await coordinator.close();
    await outcome;
    t.deepEqual([server.inUse, server.prepared.size, server.mistakes], [0, 1, []]);
  });

test("PostgreSQL: after its coordinator has closed, a participant stops asking for the outcome of a lost COMMIT", async (t) => {
  const server = new FakePostgres();
  const { clock } = server;
  const participant = postgres({ name: "db", pool: server.pool });
  await participant.recover({ id: "a", clock, warn() {} });
  await participant.perform(id(1), { text: "UPDATE" });
  // The mark is read, and then the server stays down.
  for (let i = 1; i < 1_000; i++) server.faults.set(server.statements.length + i, "reset");
  const committed = t.throwsAsync(participant.commitAlone(id(1)), { message: /may have committed/ });
  await clock.pass(60_000);
  participant.disconnect(id(1));
  server.statements = [];
  await clock.until(committed);
  t.deepEqual([server.inUse, server.statements], [0, []]);
});
