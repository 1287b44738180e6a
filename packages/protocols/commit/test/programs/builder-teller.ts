// Moves money with each library in one transaction, and kills itself at a crash point.
import { createHost } from "@coterie/host";
import { createPool } from "mysql2";
import { Pool } from "pg";
import { asMysqlPool, asPgPool, createCoordinator, mysql, postgres } from "../../src/index.ts";
import { trapped } from "../support/bank.ts";
import { libraries } from "../support/query-builders.ts";

const [directory, westUrl, eastUrl, point, nth] = process.argv.slice(2);
const west = postgres({ name: "west", pool: new Pool({ connectionString: westUrl }) });
const east = mysql({ name: "east", pool: createPool(eastUrl!) });
const real = await createHost({ id: "teller", listen: "tcp://127.0.0.1:*", directory });
const host = trapped(real, point!, Number(nth), () => process.kill(process.pid, "SIGKILL"));
const coordinator = await createCoordinator(host, { participants: [west, east] });
await coordinator.transaction(
  async (tx) => {
    for (const open of Object.values(libraries)) {
      await open("pg", asPgPool(tx.on(west))).add(1, -10);
      await open("mysql2", asMysqlPool(tx.on(east))).add(1, 10);
    }
  },
  { timeoutMs: 60_000 },
);
process.exit(1);
