import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { temporaryFolder } from "@coterie/test-support";
import test from "ava";
import { participantContract } from "../../src/contract.ts";
import {
  type KeyValueSession,
  keyValues,
  openKeyValues,
  type PostgresSession,
  sqlite,
} from "../../src/index.ts";
import { diskHost } from "../support/disk-host.ts";

const access = {
  host: diskHost(),
  write: (session: KeyValueSession, value: string) => session.put("x", value),
  read: (session: KeyValueSession) => session.get<string>("x"),
};

for (const { name, run, durable } of participantContract) {
  if (!durable)
    test(`a store in memory: ${name}`, async (t) => {
      await run<KeyValueSession>({
        ...access,
        open: async () => keyValues({ name: "store" }),
        durable: false,
      });
      t.pass();
    });
  test(`a store on disk: ${name}`, async (t) => {
    const host = diskHost();
    await run<KeyValueSession>({ ...access, open: () => openKeyValues(host, { name: "store" }) });
    t.pass();
  });
}

for (const { name, run } of participantContract)
  test(`SQLite: ${name}`, async (t) => {
    const folder = temporaryFolder(t);
    await run<PostgresSession>({
      host: access.host,
      async open() {
        const database = new DatabaseSync(join(folder, "shop.db"));
        database.exec("CREATE TABLE IF NOT EXISTS x (key INTEGER PRIMARY KEY, value TEXT)");
        return sqlite({ name: "store", database });
      },
      write: (session, value) =>
        session.query("INSERT INTO x VALUES (1, ?) ON CONFLICT (key) DO UPDATE SET value = excluded.value", [
          value,
        ]),
      read: async (session) => (await session.query<{ value: string }>("SELECT value FROM x")).rows[0]?.value,
    });
    t.pass();
  });
