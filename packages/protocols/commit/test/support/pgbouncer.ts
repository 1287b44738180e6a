import { spawn } from "node:child_process";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { type PostgresServer, user } from "@coterie/test-support/postgres-server";
import { Pool } from "pg";
import { findProgram } from "./find-program.ts";

export const pgbouncer: string | undefined = findProgram("pgbouncer");

/** Starts PgBouncer in transaction mode, on a socket in the server's folder. It needs a moment before it accepts clients. */
export async function startPgbouncer(server: PostgresServer): Promise<{ pool: Pool; stop: () => void }> {
  const file = join(server.folder, "pgbouncer.ini");
  const port = 6432;
  const lines = [
    "[databases]",
    `postgres = host=${server.folder} user=coterie`,
    "[pgbouncer]",
    `unix_socket_dir = ${server.folder}`,
    `listen_port = ${port}`,
    "auth_type = any",
    "pool_mode = transaction",
  ];
  await writeFile(file, `${lines.join("\n")}\n`);
  const running = spawn(pgbouncer!, [file], { ...user, cwd: server.folder, stdio: "ignore" });
  const pool = new Pool({ ...server.address, port });
  pool.on("error", () => {});
  return { pool, stop: () => void running.kill("SIGKILL") };
}
