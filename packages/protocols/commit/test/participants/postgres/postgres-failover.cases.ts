import { setTimeout as sleep } from "node:timers/promises";
import { needs } from "@coterie/test-support";
import { postgresPrograms, sharedServers } from "@coterie/test-support/postgres-server";
import test from "ava";
import { transactionId } from "../../../src/core/transaction-id.ts";
import { postgres } from "../../../src/index.ts";
import { diskHost } from "../../support/disk-host.ts";

const id = (serial: number): string => transactionId({ node: "a", log: "log", startedAt: 1_000, serial });

const onPostgres = needs("PostgreSQL", postgresPrograms, test.serial);

onPostgres(
  "transactions that a lagging replica has missed are not mistaken for its later ones [slow]",
  async (t) => {
    t.timeout(300_000);
    const [primary] = await sharedServers();
    const old = primary.pool();
    await old.query("CREATE TABLE missed (id int)");
    await old.query(`CREATE FUNCTION die() RETURNS trigger LANGUAGE plpgsql AS
        $$ BEGIN PERFORM pg_terminate_backend(pg_backend_pid()); PERFORM pg_sleep(10); RETURN NULL; END $$;
      CREATE CONSTRAINT TRIGGER dying AFTER INSERT ON missed INITIALLY DEFERRED FOR EACH ROW WHEN (NEW.id = 2) EXECUTE FUNCTION die()`);
    await using replica = await primary.laggingReplica();
    let pool = old;
    // The error's context would prove that the trigger has failed, so that the participant would not ask the replica.
    old.on("acquire", (client) =>
      client.connection.prependListener("errorMessage", (error) => (error.where = undefined)),
    );
    const participant = postgres({
      name: "moving",
      pool: { connect: () => pool.connect(), query: (text, values) => pool.query(text, values) },
    });
    await participant.recover(diskHost());
    for (const serial of [1, 2])
      await participant.perform(id(serial), { text: `INSERT INTO missed VALUES (${serial})` });
    await participant.prepare(id(1), []);
    await old.query(`ROLLBACK PREPARED 'coterie:a:moving:${id(1)}'`);

    pool = replica.pool();
    // A replica cannot know the outcomes yet.
    await t.throwsAsync(participant.commit(id(1)), { message: /not known yet/ });
    const alone = t.throwsAsync(participant.commitAlone!(id(2)));
    t.is(await Promise.race([alone, sleep(300, "waiting")]), "waiting");

    const promoted = replica.pool();
    pool = { connect: () => Promise.reject(new Error("unreachable")) } as never;
    await promoted.query("SELECT pg_promote()");
    for (let count = 0; count < 20; count++) await promoted.query("INSERT INTO missed VALUES (3)");
    pool = promoted;
    await alone;
    await t.throwsAsync(participant.commit(id(1)), { code: "COMMIT_LOST" });
  },
);
