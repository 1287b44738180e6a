// Moves money until it kills itself at a crash point. Without a crash point, waits until no transaction is in doubt and then
// moves money once.
import { createHost } from "@coterie/host";
import { Pool } from "pg";
import { openBank, trapped } from "../support/bank.ts";

const [folder, west, east, point, nth] = process.argv.slice(2) as [string, string, string, string?, string?];

const pool = (folder: string): Pool => {
  const made = new Pool({ host: folder, user: "coterie", database: "postgres" });
  made.on("error", () => {});
  return made;
};

const real = await createHost({ id: "teller", listen: "tcp://127.0.0.1:*", directory: folder });
const die = (): void => void process.kill(process.pid, "SIGKILL");
const host = point === undefined ? real : trapped(real, point, Number(nth), die);
const bank = await openBank(host, { west: pool(west), east: pool(east) });

if (point !== undefined) for (;;) await bank.move();
const isSettled = (): boolean => {
  const { in_doubt, undelivered } = bank.coordinator.metrics();
  return in_doubt === 0 && undelivered === 0;
};
while (!isSettled()) await new Promise((resolve) => setTimeout(resolve, 20));
const { status } = await bank.move();
console.log(status);
process.exit(0);
