import { createCoordinator, postgres } from "@coterie/commit";
import { createHost } from "@coterie/host";
import { Pool } from "pg";

const west = postgres({ name: "west", pool: new Pool({ connectionString: process.env.WEST_URL }) });
const east = postgres({ name: "east", pool: new Pool({ connectionString: process.env.EAST_URL }) });
await using host = await createHost({ id: "bank", listen: "tcp://127.0.0.1:*", directory: "data/bank" });
await using coordinator = await createCoordinator(host, { participants: [west, east] });

const read = "SELECT money FROM account WHERE id = 7 FOR UPDATE";
const write = "UPDATE account SET money = $1 WHERE id = 7";
const transfer = () =>
  coordinator.transaction(async (tx) => {
    const from = await tx.on(west).query<{ money: number }>(read);
    const to = await tx.on(east).query<{ money: number }>(read);
    await tx.on(west).query(write, [from.rows[0]!.money - 5]);
    await tx.on(east).query(write, [to.rows[0]!.money + 5]);
  });

const outcomes = await Promise.all([transfer(), transfer(), transfer(), transfer()]);
console.log(outcomes.every(({ status }) => status === "committed")); // true
