// The pool's connections lead to a replica. The servers are fakes in virtual time.
import test from "ava";
import { mysql, postgres } from "../../src/index.ts";
import { FakeMysql, FakePostgres } from "../support/fake-servers.ts";
import { id } from "../support/virtual-time.ts";

/** The sessions in `server.replicas` answer as a replica that has not received any transaction. */
async function open(Server) {
  const server = Object.assign(new Server(), { replicas: new Set() });
  const execute = server.execute.bind(server);
  server.execute = (session, text, values) => {
    if (!server.replicas.has(session)) return execute(session, text, values);
    // Like a reader of Aurora.
    if (/^SELECT @@\w*read_only/.test(text))
      return [text.split(",").map((variable) => Number(variable.endsWith("@@innodb_read_only")))];
    if (text === "XA RECOVER") return [];
    if (text.startsWith("SELECT pg_is_in_recovery")) return { rows: [{ replica: true }] };
    if (text.startsWith("SELECT gid")) return { rows: [] };
    if (/^(COMMIT|ROLLBACK) PREPARED/.test(text))
      throw Object.assign(new Error("This is a standby."), { severity: "ERROR", code: "25006" });
    return execute(session, text, values);
  };
  const { clock } = server;
  const create = () => (Server === FakeMysql ? mysql : postgres)({ name: "db", pool: server.pool });
  const recover = (participant) => clock.until(participant.recover({ id: "a", clock, warn() {} }));
  const owner = create();
  await recover(owner);
  await owner.perform(id(1), { text: "UPDATE" });
  await owner.prepare(id(1), []);
  /** Leaves one idle connection in the pool, which leads to the replica. New connections lead to the primary. */
  const strand = async () => {
    const session = await server.acquire();
    server.replicas.add(session);
    server.release(session, false);
  };
  return { server, clock, owner, create, recover, strand };
}

for (const Server of [FakePostgres, FakeMysql]) {
  for (const verb of ["commit", "abort"]) {
    test(`${Server.name}: ${verb} fails on a replica, and then takes another connection`, async (t) => {
      const { server, clock, create, recover, strand } = await open(Server);
      const restarted = create();
      await recover(restarted);
      await strand();
      await t.throwsAsync(clock.until(restarted[verb](id(1))), { message: /read-only|standby/ });
      t.is(server.open.length, 1);
      await clock.until(restarted[verb](id(1)));
      t.deepEqual([server.open, server.commits], [[], Number(verb === "commit")]);
    });

    test(`${Server.name}: ${verb} leaves its own connection if that has come to lead to a replica`, async (t) => {
      const { server, clock, owner } = await open(Server);
      const [own] = [...server.sessions].filter(({ isOut }) => isOut);
      server.replicas.add(own);
      await clock.pass(250);
      await clock.until(owner[verb](id(1)));
      t.deepEqual([own.isClosed, server.open, server.commits], [true, [], Number(verb === "commit")]);
    });
  }

  test(`${Server.name}: after a search on a replica, the next one reaches the primary within 10 seconds`, async (t) => {
    const { clock, create, recover, strand } = await open(Server);
    const restarted = create();
    await recover(restarted);
    await clock.pass(3_600_000);
    await strand();
    t.deepEqual(await recover(restarted), []);
    await clock.pass(10_000);
    t.deepEqual(await recover(restarted), [{ transaction: id(1) }]);
  });
}

test("MySQL: a quick decision does not ask whether the server is a replica", async (t) => {
  const { server, clock, owner } = await open(FakeMysql);
  await clock.pass(249);
  server.statements = [];
  await clock.until(owner.commit(id(1)));
  t.regex(server.statements.join("\n"), /^XA COMMIT.*\nDO RELEASE_LOCK.*$/);
});

test("MySQL: a participant on a reader aborts a transaction whose only query it has refused", async (t) => {
  const { clock, owner, strand } = await open(FakeMysql);
  await strand();
  await t.throwsAsync(owner.perform(id(2), { text: "COMMIT" }), { code: "COTERIE_OPTION" });
  await t.notThrowsAsync(clock.until(owner.abort(id(2))));
});

test("MySQL: a survivor does not end a session whose commit waits for a replica", async (t) => {
  const { server, clock, create } = await open(FakeMysql);
  const [own] = [...server.sessions].filter(({ isOut }) => isOut);
  const peers = create().peerBranches({ id: "b", clock }, () => ["a", "b"]);
  own.isActive = true;
  await t.throwsAsync(clock.until(peers.finish(id(1), "COMMIT")), { message: /still working/ });
  t.true(server.sessions.has(own));
  own.isActive = false;
  await clock.until(peers.finish(id(1), "COMMIT"));
  t.is(server.commits, 1);
});
