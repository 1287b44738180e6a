// Usage: URLS=http://127.0.0.1:7181,... TOKEN=SECRET node src/cli.ts COMMAND ARGUMENTS
import { appendFileSync, readFileSync } from "node:fs";
import { readLog } from "@coterie/raft";
import { connect } from "@coterie/service-kit/connect";
import { formatStatus } from "@coterie/stack";
import type { Api } from "./api.ts";

const client = () =>
  connect<Api>({ urls: process.env.URLS?.split(",") ?? [], token: process.env.TOKEN ?? "" });
const accounts = () => client().group("accounts");

const commands: Record<string, (...args: string[]) => Promise<unknown>> = {
  deposit: (account, cents, key) => accounts().propose({ account, amount: Number(cents) }, { key }),
  balance: (account) => accounts().read({ account }),
  transfer: (from, to, cents, key) => client().call("transfer", { from, to, amount: Number(cents), key }),
  use: (month, account, units) => client().call("use", { month, account, units: Number(units) }),
  usage: (month) => client().call("usage", month),
  invoice: (month) => client().call("invoice", month),
  status: async () => formatStatus(await client().call("status", null)),
  remove: (id) => client().call("remove", id, { timeoutMs: 120_000 }),
  async log(folder, group) {
    for await (const entry of readLog(folder, { group })) console.log(JSON.stringify(entry));
  },
  // Each line has an event and its position, so a restart neither skips nor repeats an event.
  async feed(shard, file) {
    const last = readFileSync(file, { encoding: "utf8", flag: "a+" }).split("\n").at(-2);
    const after = last && JSON.parse(last).position;
    for await (const change of accounts().changes({ shard: Number(shard), after }))
      appendFileSync(file, `${JSON.stringify(change)}\n`, { flush: true });
  },
};

const [name = "", ...args] = process.argv.slice(2);
if (!Object.hasOwn(commands, name)) throw new Error(`Choose from: ${Object.keys(commands).join(", ")}.`);
console.log((await commands[name]!(...args)) ?? "Done.");
