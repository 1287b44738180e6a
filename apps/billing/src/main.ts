// Starts three nodes on loopback, and runs a few commands against them.
import { fork } from "node:child_process";
import { randomUUID } from "node:crypto";
import { once } from "node:events";

const [port, ids] = [Number(process.argv[2] ?? 7180), [1, 2, 3]];
const PEERS = ids.map((n) => `n${n}=tcp://127.0.0.1:${port + 10 + n}`).join();
const URLS = ids.map((n) => `http://127.0.0.1:${port + n}`).join();
const [APP_TOKEN, ADMIN_TOKEN] = [randomUUID(), randomUUID()];
const env = { ...process.env, PEERS, URLS, APP_TOKEN, ADMIN_TOKEN };
const run = (file: string, args: string, TOKEN = "") =>
  fork(`${import.meta.dirname}/${file}`, args.split(" "), { env: { ...env, TOKEN } });

const nodes = ids.map((n) => run("serve.ts", `n${n} zone${n} ${port + n}`));
await Promise.all(nodes.map((node) => once(node, "message")));
const transfer = "transfer ada bob 70 order-1";
for (const line of ["deposit ada 500 opening", transfer, transfer, "balance ada", "status"]) {
  console.log(`> ${line}`);
  await once(run("cli.ts", line, line === "status" ? ADMIN_TOKEN : APP_TOKEN), "exit");
}
console.log(`export URLS=${URLS} TOKEN=${APP_TOKEN} # The operator's token is ${ADMIN_TOKEN}`);
