import { createHost } from "@coterie/host";
import { createCoordinator, type Participant, type TransactionOptions } from "../../src/index.ts";

type Database = Participant<{ query(text: string): Promise<unknown> }>;

/** A node that moves money between the tables `transfer` of two databases. */
export async function openTransfers(
  id: string,
  participants: readonly Database[],
  directory: string,
  peers = {},
) {
  const host = await createHost({ id, listen: "tcp://127.0.0.1:*", directory, peers });
  const coordinator = await createCoordinator(host, { participants });
  return {
    coordinator,
    participants,
    address: host.transport.address,
    move: (row: number, from: number, between?: () => unknown, options?: TransactionOptions) =>
      coordinator.transaction(async (tx) => {
        await tx.on(participants[from]!).query(`UPDATE transfer SET money = money - 1 WHERE id = ${row}`);
        await between?.();
        await tx.on(participants[1 - from]!).query(`UPDATE transfer SET money = money + 1 WHERE id = ${row}`);
      }, options),
    async [Symbol.asyncDispose]() {
      await coordinator[Symbol.asyncDispose]();
      await host[Symbol.asyncDispose]();
    },
  };
}

export async function createAccounts(pool: { query(text: string): Promise<unknown> }): Promise<void> {
  await pool.query("CREATE TABLE transfer (id int PRIMARY KEY, money int)");
  await pool.query(`INSERT INTO transfer VALUES ${Array.from({ length: 300 }, (_, id) => `(${id}, 0)`)}`);
}
