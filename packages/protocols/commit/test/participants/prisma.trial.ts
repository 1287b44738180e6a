// Prisma is too large for a dependency of this repository, so this trial installs it from the registry.
// The tests run one after another, because they share a server.
import { exec } from "node:child_process";
import { mkdtempSync } from "node:fs";
import { mkdir, readFile, rm, symlink, writeFile } from "node:fs/promises";
import { createRequire } from "node:module";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { pathToFileURL } from "node:url";
import { promisify } from "node:util";
import { createHost } from "@coterie/host";
import { needs } from "@coterie/test-support";
import { PostgresServer, postgresPrograms } from "@coterie/test-support/postgres-server";
import test from "ava";
import type { Pool } from "pg";
import {
  asPgPool,
  asPrismaAdapter,
  type Coordinator,
  createCoordinator,
  keyValueSession,
  keyValues,
  mysqlSession,
  postgres,
  postgresSession,
  via,
} from "../../src/index.ts";
import { hasMariadb, MariadbServer } from "../support/mariadb-server.ts";
import { sample, schema, tables } from "../support/prisma-models.ts";

// In UTC, a date that is parsed in the wrong time zone would look right.
process.env.TZ = "Asia/Kolkata";

const version = "7.10.1";
const manifest = {
  type: "module",
  dependencies: {
    prisma: version,
    "@prisma/client": version,
    "@prisma/adapter-pg": version,
    "@prisma/orm-postgres": "8.0.1",
  },
};
const onServer = needs("PostgreSQL", postgresPrograms, test.serial);
const home = join(import.meta.dirname, "../..");
const folder = mkdtempSync(join(tmpdir(), "commit-prisma-"));
const require = createRequire(join(folder, "package.json"));
const stack = new AsyncDisposableStack();
let server: PostgresServer;
let pool: Pool;
let coordinator: Coordinator;
// biome-ignore lint/suspicious/noExplicitAny: Prisma's types exist only after the install.
let PrismaClient: any, Prisma: any, PrismaPg: any;

// Prisma then sends no telemetry, and does not download its engine for migrations, which `generate` does not use.
const quiet = { NODE_OPTIONS: "", CHECKPOINT_DISABLE: "1", PRISMA_SCHEMA_ENGINE_BINARY: process.execPath };
const shell = (command, env = {}) =>
  promisify(exec)(command, { cwd: folder, env: { ...process.env, ...quiet, ...env } }).catch(
    ({ stdout, stderr }) => {
      throw new Error(`${command} has failed:\n${stdout}${stderr}`);
    },
  );
const node = `"${process.execPath}"`;

const run = (work, options) => coordinator.transaction(work, { timeoutMs: 60_000, ...options });
const state = async () =>
  (
    await pool.query(
      "SELECT sum(money)::int AS money, (SELECT count(*)::int FROM entry) AS entries FROM account",
    )
  ).rows[0];
const untouched = { money: 100, entries: 0 };
const add = (db, id, amount) => db.account.update({ where: { id }, data: { money: { increment: amount } } });
const book = (db, amount) =>
  db.account.update({
    where: { id: 1 },
    data: { money: { increment: amount }, entries: { create: [{ amount }, { amount: 0 }] } },
    include: { entries: true },
  });

test.before(async () => {
  if (!postgresPrograms) return;
  await writeFile(join(folder, "package.json"), JSON.stringify(manifest));
  await shell("npm install --ignore-scripts --no-package-lock-only --no-audit --no-fund --prefer-offline");
  await writeFile(join(folder, "schema.prisma"), schema);
  await shell(`${node} node_modules/prisma/build/index.js generate --schema schema.prisma`);
  ({ PrismaClient, Prisma } = await import(pathToFileURL(join(folder, "generated/client.ts")).href));
  ({ PrismaPg } = require("@prisma/adapter-pg"));
  server = stack.use(await PostgresServer.create());
  pool = server.pool();
  await pool.query("ALTER SYSTEM SET deadlock_timeout = '50ms'");
  await pool.query("SELECT pg_reload_conf()");
  await pool.query(tables);
  const [remote, local] = await Promise.all(
    ["remote", "local"].map(async (id) =>
      stack.use(await createHost({ id, listen: "tcp://127.0.0.1:*", directory: join(folder, id) })),
    ),
  );
  local.transport.connect(remote.id, remote.transport.address);
  remote.transport.connect(local.id, local.transport.address);
  stack.use(await createCoordinator(remote, { participants: [postgres({ name: "west", pool })] }));
  const participants = [postgres({ name: "west", pool }), keyValues({ name: "notes" })];
  coordinator = stack.use(await createCoordinator(local, { participants }));
});
test.beforeEach(() => pool.query("TRUNCATE entry, item; UPDATE account SET money = 50"));
test.after.always(async () => {
  await stack.disposeAsync();
  await rm(folder, { recursive: true, force: true, maxRetries: 5 });
});

needs(
  "PostgreSQL and MariaDB",
  postgresPrograms && hasMariadb,
  test.serial,
)("the manual's example compiles, and moves money", async (t) => {
  await using east = await MariadbServer.create();
  const eastPool = east.pool();
  await eastPool.query(
    "CREATE TABLE account (id int PRIMARY KEY, money int NOT NULL) SELECT 1 AS id, 50 AS money",
  );
  const page = await readFile(join(home, "docs/query-builders.md"), "utf8");
  // The example's pools stay open.
  for (const [, name, code] of page.matchAll(/^```[jt]s test=\S+\r?\n\/\/ (\S+)([\s\S]*?)^```/gm))
    await writeFile(join(folder, name), name === "with-prisma.ts" ? `${code}process.exit();` : code);
  await mkdir(join(folder, "node_modules/@coterie"));
  await symlink(home, join(folder, "node_modules/@coterie/commit"), "junction");
  await symlink(
    join(home, "node_modules/@coterie/host"),
    join(folder, "node_modules/@coterie/host"),
    "junction",
  );
  const modules = join(home, "../../../node_modules");
  const options =
    "--strict --noEmit --skipLibCheck --allowImportingTsExtensions --module nodenext --target esnext";
  const own = `--pretty false --customConditions @coterie/source --types node --typeRoots "${modules}/@types"`;
  // The packages have their own checks, with other options.
  await shell(`${node} "${modules}/typescript/bin/tsc" ${options} ${own} with-prisma.ts`).catch(
    ({ message }) => {
      t.regex(message, /error TS/);
      t.notRegex(message, /^(?!.*packages\/).*error TS/m);
    },
  );
  const { stdout } = await shell(`${node} --conditions=@coterie/source with-prisma.ts`, {
    WEST_URL: `postgres://coterie@/postgres?host=${server.folder}`,
    EAST_URL: `mysql://root@localhost/test?socketPath=${east.address.socketPath}`,
  });
  t.is(stdout.trim(), "committed");
  t.deepEqual(await state(), { money: 70, entries: 2 });
  t.like(await eastPool.query("SELECT money FROM account"), [[{ money: 80 }]]);
});

for (const node of ["local", "remote"]) {
  const west = { node, name: "west", session: postgresSession };
  const clientOf = (tx) => new PrismaClient({ adapter: asPrismaAdapter(tx.on(west)) });
  const withPrisma = (work, options) => run((tx) => work(clientOf(tx), tx), options);

  onServer(
    `${node}: nested writes and both kinds of $transaction abort or commit with another participant`,
    async (t) => {
      const notes = { name: "notes", session: keyValueSession };
      const work = async (db, tx) => {
        await tx.on(notes).put(node, "booked");
        t.is((await book(db, 1)).entries.length, 2);
        await db.$transaction([book(db, 2), add(db, 2, 4)]);
        await db.$transaction(async (own) => {
          await book(own, 8);
          await own.$transaction((inner) => add(inner, 2, 16));
        });
        t.deepEqual(await state(), untouched);
      };
      t.like(await withPrisma((db, tx) => work(db, tx).then(() => Promise.reject(new Error("No.")))), {
        reason: "thrown",
        error: { message: "No." },
      });
      t.deepEqual(await state(), untouched);
      t.like(await withPrisma(work), { status: "committed" });
      t.deepEqual(await state(), { money: 131, entries: 6 });
      t.like(await run((tx) => tx.on(notes).get(node)), { result: "booked" });
    },
  );

  onServer(`${node}: a rollback of Prisma aborts everything, even if its error is caught`, async (t) => {
    const fail = (own) => book(own, 1).then(() => Promise.reject(new Error("No.")));
    const connect = { money: 0, entries: { connect: { id: -1 } } };
    for (const act of [
      (db) => db.$transaction(fail),
      (db) => db.$transaction([add(db, 1, 1), add(db, 99, 1)]),
      (db) => db.account.update({ where: { id: 1 }, data: connect }),
      (db) => db.$transaction((own) => own.$transaction(fail).catch(() => {})),
      (db) => db.$transaction((own) => book(own, 1).then(() => sleep(400)), { timeout: 200 }),
    ])
      for (const options of [{}, { attemptsMax: 1 }]) {
        const outcome = await withPrisma((db) => add(db, 2, 1).then(() => act(db).catch(() => {})), options);
        t.regex(outcome.error?.message ?? "", /Prisma has rolled back/, `${act}`);
        t.deepEqual(await state(), untouched);
      }
    t.like(await withPrisma((db) => db.$transaction(fail)), { reason: "thrown", error: { message: "No." } });
    await withPrisma(async (db) => {
      await t.throwsAsync(db.$transaction(fail));
      await t.throwsAsync(async () => db.entry.count(), { message: /Prisma has rolled back/ });
    });
  });

  onServer(`${node}: concurrent transactions and statements do not overwrite each other`, async (t) => {
    const readAndWrite = async (own) => {
      const [{ money }] = await own.$queryRaw`SELECT money FROM account WHERE id = 1 FOR UPDATE`;
      await sleep(20);
      await own.account.update({ where: { id: 1 }, data: { money: money + 1 } });
    };
    const outcome = await withPrisma((db) =>
      Promise.all([
        db.$transaction(readAndWrite),
        db.$transaction(readAndWrite),
        db.$transaction([book(db, 2), add(db, 2, 0)]),
        book(db, 4),
        db.$transaction((own) => Promise.all([readAndWrite(own), void sleep(10).then(() => add(db, 1, 8))])),
      ]),
    );
    t.like(outcome, { status: "committed" });
    t.deepEqual(await state(), { money: 117, entries: 4 });
  });

  onServer(`${node}: an error without a rollback of statements does not abort`, async (t) => {
    const outcome = await withPrisma(async (db) => {
      await t.throwsAsync(async () => add(db, 99, 1), { code: "P2025" });
      await db.$transaction(async (own) => {
        await add(own, 1, 1);
        await t.throwsAsync(
          db.$transaction((late) => add(late, 1, 2), { maxWait: 20 }),
          { code: "P2028" },
        );
      });
      await add(db, 1, 4);
    });
    t.like(outcome, { status: "committed" });
    t.is((await state()).money, 105);
  });

  onServer(`${node}: a $transaction that is still open at the end aborts`, async (t) => {
    const [written, ended] = [Promise.withResolvers(), Promise.withResolvers()];
    const outcome = await withPrisma(async (db) => {
      void db.$transaction((own) =>
        book(own, 1)
          .then(written.resolve)
          .then(() => ended.promise),
      );
      await written.promise;
    });
    ended.resolve();
    t.regex(outcome.error.message, /still in use/);
    t.deepEqual(await state(), untouched);
  });

  for (const settings of ["timezone = 'UTC'", "timezone = 'Asia/Kolkata'; SET LOCAL bytea_output = 'escape'"])
    onServer(`${node}: values equal those of Prisma's own adapter, with ${settings}`, async (t) => {
      const work = async (db) => {
        await db.$executeRawUnsafe(`SET LOCAL ${settings}`);
        return sample(db, Prisma);
      };
      const plain = new PrismaClient({ adapter: new PrismaPg(server.address) });
      t.teardown(() => plain.$disconnect());
      const expected = await plain.$transaction(work, { timeout: 60_000 });
      t.like(expected[0], {
        big: 2n ** 60n + 1n,
        at: new Date("2024-03-09T22:30:00.123Z"),
        moods: ["sad", "glad"],
      });
      await pool.query("TRUNCATE item");
      const outcome = await withPrisma(work);
      t.deepEqual(outcome.error ?? outcome.result, expected);
    });

  onServer(`${node}: errors equal those of Prisma's own adapter, and abort`, async (t) => {
    const plain = new PrismaClient({ adapter: new PrismaPg(server.address) });
    t.teardown(() => plain.$disconnect());
    const lastLine = ({ message }) => message.split("\n").at(-1);
    for (const [code, state, act] of [
      ["P2002", "23505", (db) => db.account.create({ data: { id: 1, money: 0 } })],
      ["P2003", "23503", (db) => db.entry.create({ data: { accountId: 99, amount: 0 } })],
      ["P2000", "22001", (db) => db.item.create({ data: { id: 1, short: "too long" } })],
      ["P2007", "22P02", (db) => db.item.create({ data: { id: 1, uuid: "none" } })],
      ["P2011", "23502", (db) => db.outdated.createMany({ data: [{ id: 1 }] })],
      ["P2020", "22003", (db) => add(db, 1, 2 ** 31 - 1)],
      ["P2021", "42P01", (db) => db.missing.findMany()],
      ["P2022", "42703", (db) => db.outdated.findMany()],
      ["P2039", "23514", (db) => book(db, -99)],
      ["P2010", "22012", (db) => db.$queryRaw`SELECT 1 / 0`],
    ]) {
      const expected = await t.throwsAsync(async () => act(plain), { code });
      const { reason, error } = await withPrisma(async (db) => {
        const thrown = await t.throwsAsync(async () => act(db), {
          code,
          instanceOf: Prisma.PrismaClientKnownRequestError,
        });
        t.is(lastLine(thrown), lastLine(expected));
        throw thrown;
      });
      t.deepEqual([reason, error.remoteCode ?? error.code], ["refused", state]);
    }
    await withPrisma((db) =>
      t.throwsAsync(async () => db.$queryRaw`SELECT interval '1 day'`, { code: "P2010" }),
    );
  });

  onServer(`${node}: an isolation level is honoured or refused`, async (t) => {
    const show = (db, isolationLevel) =>
      db.$transaction((own) => own.$queryRaw`SELECT current_setting('transaction_isolation') AS level`, {
        isolationLevel,
      });
    const level = [{ level: "serializable" }];
    const batch = (db) =>
      db.$transaction(
        [add(db, 1, 0), db.$queryRaw`SELECT current_setting('transaction_isolation') AS level`],
        { isolationLevel: "RepeatableRead" },
      );
    t.like(await withPrisma(batch), { result: [{ id: 1 }, [{ level: "repeatable read" }]] });
    t.like(await withPrisma(async (db) => [await show(db, "Serializable"), await show(db, "Serializable")]), {
      result: [level, level],
    });
    const outcome = await withPrisma(async (db) => {
      await book(db, 1);
      await t.throwsAsync(show(db, "Serializable"), { message: /before any query/ });
      await t.throwsAsync(async () => db.entry.count());
    });
    t.like(outcome, { status: "aborted", reason: "refused" });
    t.deepEqual(await state(), untouched);
  });

  onServer(`${node}: a serialization failure is retried`, async (t) => {
    const codes = [];
    const work = async (own) => {
      await own.account.findMany();
      if (codes.length === 0) await pool.query("UPDATE account SET money = 60");
      await book(own, 1);
    };
    const note = (error) => {
      codes.push(error.code);
      throw error;
    };
    const outcome = await withPrisma(
      (db) => db.$transaction(work, { isolationLevel: "Serializable" }).catch(note),
      { attemptsMax: 3 },
    );
    t.deepEqual([outcome.status, codes, await state()], ["committed", ["P2034"], { money: 121, entries: 2 }]);
  });

  onServer(`${node}: a deadlock is retried, by a replay or by another call`, async (t) => {
    for (const options of [{}, { attemptsMax: 9 }]) {
      const locked = [Promise.withResolvers(), Promise.withResolvers()];
      let calls = 0;
      const raise = (db, id) => db.account.updateMany({ where: { id }, data: { money: { increment: 1 } } });
      const cross = (own) =>
        withPrisma((db) => {
          calls++;
          return db.$transaction(async (inner) => {
            await raise(inner, 1 + own);
            locked[own].resolve();
            await locked[1 - own].promise;
            await raise(inner, 2 - own);
          });
        }, options);
      t.like(await Promise.all([cross(0), cross(1)]), [{ status: "committed" }, { status: "committed" }]);
      t.is(calls > 2, "attemptsMax" in options);
    }
    t.is((await state()).money, 108);
  });

  onServer(`${node}: a client fails after its transaction, and cannot end it`, async (t) => {
    const { result: late } = await withPrisma((db) => add(db, 1, 0).then(() => db));
    for (const act of [
      () => add(late, 1, 1),
      () => book(late, 1),
      () => late.$transaction([add(late, 1, 1)]),
    ])
      await t.throwsAsync(async () => act(), { code: "COMMIT_ENDED" });
    const outcome = await withPrisma((db) => book(db, 1).then(() => db.$executeRaw`COMMIT`));
    t.regex(outcome.error.message, /must not end/);
    t.deepEqual(await state(), untouched);
  });
}

/** Runs the work as the role `tenant`, and expects a commit. */
async function asTenant(t, node, work): Promise<void> {
  const west = { node, name: "west", session: postgresSession };
  const outcome = await run(async (tx) => {
    const clientOf = () => new PrismaClient({ adapter: asPrismaAdapter(tx.on(west)) });
    await tx.on(west).query("SET LOCAL ROLE tenant");
    await work(clientOf(), clientOf, tx.on(west));
  });
  t.is(outcome.error ?? outcome.status, "committed");
}

for (const node of ["local", "remote"])
  onServer(`${node}: a bypass ends with its $transaction`, async (t) => {
    await pool.query(`CREATE ROLE tenant; GRANT ALL ON account TO tenant; ALTER TABLE account ENABLE ROW LEVEL SECURITY;
      CREATE POLICY own ON account TO tenant USING (id::text = current_setting('app.tenant', true));
      CREATE POLICY bypass ON account TO tenant USING (current_setting('app.bypass', true) = 'on')`);
    t.teardown(() =>
      pool.query("DROP OWNED BY tenant; DROP ROLE tenant; ALTER TABLE account DISABLE ROW LEVEL SECURITY"),
    );
    const page = await readFile(join(home, "docs/query-builders.md"), "utf8");
    const code = /^\/\/ bypass\.js([\s\S]*?)^```/m.exec(page)![1];
    const { withBypass } = await import(`data:text/javascript,${encodeURIComponent(code)}`);
    const set = (db, name, value) => db.$executeRaw`SELECT set_config(${name}, ${value}, ${true})`;
    const count = async (db, name, value) =>
      (await db.$transaction([set(db, name, value), db.account.count()]))[1];

    await asTenant(t, node, async (db, clientOf) => {
      t.is(await withBypass(db, db.account.count()), 2);
      t.is(await db.account.count(), 0);
      t.deepEqual(
        await Promise.all([db, clientOf(), db].map((one) => count(one, "app.tenant", "1"))),
        [1, 1, 1],
      );
      await db.$transaction(async (own) => {
        await own.$transaction((inner) => set(inner, "app.tenant", "2"));
        t.is(await own.account.count(), 1);
      });
    });

    await asTenant(t, node, async (db, clientOf, session) => {
      await set(db, "app.tenant", "1");
      for (const later of [
        () => count(db, "app.tenant", "2"),
        () => db.account.count(),
        () => count(clientOf(), "app.other", "1"),
        async () => (await session.query("SELECT * FROM account")).rowCount,
      ]) {
        t.deepEqual([await count(db, "app.bypass", "on"), await later()], [2, 1], `${later}`);
        t.deepEqual([await count(db, "role", "none"), await later()], [2, 1], `${later}`);
      }
      await db.$transaction(async (own) => {
        await set(own, "app.bypass", "on");
        t.deepEqual([await clientOf().account.count(), await own.account.count()], [1, 2]);
      });
    });
  });

onServer("Prisma 8 fails with the version to install", async (t) => {
  const load = (name) => import(pathToFileURL(require.resolve(`@prisma/orm-postgres/${name}`)).href);
  const [{ default: open }, builder] = [await load("runtime"), await load("contract-builder")];
  const contract = builder.defineContract({
    requiredCapabilities: [...builder.postgres18, ...builder.postgresDriver],
  });
  for (const wrap of [asPgPool, asPrismaAdapter]) {
    const outcome = await run((tx) =>
      open({ contract, pg: wrap(tx.on({ name: "west", session: postgresSession })) }),
    );
    t.regex(outcome.error.message, /npm install prisma@7/);
  }
});

onServer("a rollback aborts behind a gateway", async (t) => {
  const outcome = await run(async (tx) => {
    const adapter = asPrismaAdapter(tx.on(via("remote", { name: "west", session: postgresSession })));
    const db = new PrismaClient({ adapter });
    await t.throwsAsync(db.$transaction([book(db, 1), add(db, 99, 1)]), { code: "P2025" });
  });
  t.regex(outcome.error.message, /Prisma has rolled back/);
  t.deepEqual(await state(), untouched);
});

onServer(
  "Prisma's own adapter fails with asPgPool, although the settings lead to the database",
  async (t) => {
    const outcome = await run(async (tx) => {
      const given = { ...asPgPool(tx.on({ name: "west", session: postgresSession })), ...server.address };
      const db = new PrismaClient({ adapter: new PrismaPg(given) });
      for (const act of [() => add(db, 1, 1), () => book(db, 1)])
        await t.throwsAsync(async () => act(), { message: /asPrismaAdapter/ });
    });
    t.like(outcome, { status: "aborted", reason: "refused" });
    t.deepEqual(await state(), untouched);
  },
);

onServer("postgres.js, which Prisma installs, fails with asPgPool", async (t) => {
  const outcome = await run(async (tx) => {
    const sql = require("postgres")({
      ...asPgPool(tx.on({ name: "west", session: postgresSession })),
      ...server.address,
    });
    await t.throwsAsync(async () => sql`UPDATE account SET money = 0`, { name: "OptionError" });
  });
  t.like(outcome, { status: "aborted", reason: "refused" });
  t.deepEqual(await state(), untouched);
});

onServer("a pool, a participant or the other kind of session is refused", (t) => {
  for (const wrong of [undefined, pool, postgres({ name: "west", pool }), mysqlSession(async () => {})])
    t.throws(() => asPrismaAdapter(wrong), { name: "OptionError" });
});
