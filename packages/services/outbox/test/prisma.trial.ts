// Prisma needs its generator, which is too large for a dependency of this repository. This trial installs it from the registry.
import { exec } from "node:child_process";
import { mkdtempSync } from "node:fs";
import { rm, writeFile } from "node:fs/promises";
import { createRequire } from "node:module";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath, pathToFileURL } from "node:url";
import { promisify } from "node:util";
import { needs } from "@coterie/test-support";
import { PostgresServer, postgresPrograms } from "@coterie/test-support/postgres-server";
import test from "ava";
import { fromPrisma, openPostgresOutbox, openSqliteOutbox } from "../src/index.ts";
import { checkLibrary } from "./support/libraries.ts";

const version = "7.10.1";
const packages = ["prisma", "@prisma/client", "@prisma/adapter-pg", "@prisma/adapter-better-sqlite3"];
const manifest = {
  type: "module",
  dependencies: Object.fromEntries(packages.map((name) => [name, version])),
  // This version has its binaries in the package, so it needs no install script.
  overrides: { "better-sqlite3": "13.2.0" },
};
const schemaOf = (provider) => `generator client {
  provider = "prisma-client"
  output = "${provider}"
  importFileExtension = "ts"
}
datasource db {
  provider = "${provider}"
}
model Order {
  id Int @id
}`;
const types = `
import { fromPrisma } from ${JSON.stringify(fileURLToPath(new URL("../src/adapters.ts", import.meta.url)))};
import type { PrismaClient } from "./postgresql/client.ts";
declare const prisma: PrismaClient;
await prisma.$transaction(async (tx) => fromPrisma(tx));
await prisma.$extends({}).$transaction(async (tx) => fromPrisma(tx));
const isAccepted: PrismaClient extends Parameters<typeof fromPrisma>[0] ? true : false = false;`;

const folder = mkdtempSync(join(tmpdir(), "outbox-prisma-"));
const require = createRequire(join(folder, "package.json"));
// Prisma then sends no telemetry, and does not download its engine for migrations, which `generate` does not use.
const env = {
  ...process.env,
  NODE_OPTIONS: "",
  CHECKPOINT_DISABLE: "1",
  PRISMA_SCHEMA_ENGINE_BINARY: process.execPath,
};
const run = (command) =>
  promisify(exec)(command, { cwd: folder, env }).catch(({ stdout, stderr }) => {
    throw new Error(`${command} has failed:\n${stdout}${stderr}`);
  });

test.before(async () => {
  await writeFile(join(folder, "package.json"), JSON.stringify(manifest));
  await run("npm install --ignore-scripts --no-package-lock-only --no-audit --no-fund --prefer-offline");
  for (const provider of ["postgresql", "sqlite"]) {
    await writeFile(join(folder, `${provider}.prisma`), schemaOf(provider));
    await run(`node node_modules/prisma/build/index.js generate --schema ${provider}.prisma`);
  }
});
test.after.always(() => rm(folder, { recursive: true, force: true, maxRetries: 5 }));

async function check(t, provider, adapter, open) {
  const { PrismaClient } = await import(pathToFileURL(join(folder, provider, "client.ts")).href);
  const prisma = new PrismaClient({ adapter });
  for (const root of [prisma, prisma.$extends({})]) {
    const transaction = (work) => root.$transaction(async (tx) => work(tx), { timeout: 60_000 });
    await checkLibrary(t, { open, root, adapt: fromPrisma, transaction });
  }
  await prisma.$disconnect();
}

needs(
  "PostgreSQL",
  postgresPrograms,
  test.serial,
)("Prisma on PostgreSQL", async (t) => {
  await using server = await PostgresServer.create();
  const { PrismaPg } = require("@prisma/adapter-pg");
  const pool = server.pool();
  await check(t, "postgresql", new PrismaPg(server.address), (options) => openPostgresOutbox(pool, options));
});

test.serial("Prisma on SQLite", async (t) => {
  const { PrismaBetterSqlite3 } = require("@prisma/adapter-better-sqlite3");
  const path = join(folder, "shop.db");
  const connection = new (require("better-sqlite3"))(path);
  t.teardown(() => connection.close());
  connection.pragma("journal_mode = WAL");
  const adapter = new PrismaBetterSqlite3({ url: `file:${path}` });
  await check(t, "sqlite", adapter, (options) => openSqliteOutbox(connection, options));
});

test.serial("the types accept Prisma's transaction, and refuse its client", async (t) => {
  await writeFile(join(folder, "types.ts"), types);
  const modules = fileURLToPath(new URL("../../../../node_modules", import.meta.url));
  const options =
    "--strict --noEmit --skipLibCheck --allowImportingTsExtensions --module nodenext --target esnext";
  const own = `--customConditions @coterie/source --types node --typeRoots "${modules}/@types"`;
  await t.notThrowsAsync(run(`node "${modules}/typescript/bin/tsc" ${options} ${own} types.ts`));
});
