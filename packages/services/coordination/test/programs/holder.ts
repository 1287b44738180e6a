// A node in a process of its own, which does what its parent says and does not heed its signal.
import { createHost } from "@coterie/host";
import { createRaft } from "@coterie/raft";
import { createCoordination, type Holding } from "../../src/index.ts";

const [id, directory, addresses] = process.argv.slice(2) as [string, string, string];
const peers = JSON.parse(addresses) as Record<string, string>;
const host = await createHost({ id, listen: peers[id]!, directory, peers });
const coordination = await createCoordination(host, {
  log: createRaft,
  voters: Object.keys(peers),
  leaseMs: 3_000,
  timeoutMs: 120_000,
});

const codeOf = (error: unknown): unknown => (error as { code?: unknown }).code;
const say = (what: object): void => void process.send!(what);
let holding: Holding | undefined;

// The test may have been ended with its parent.
process.on("disconnect", () => process.exit());
process.on("message", async (order) => {
  if (order === "hold")
    coordination
      .withLock("x", (given) => {
        holding = given;
        say({ token: given.token });
        return new Promise<never>(() => {});
      })
      .catch((error) => say({ refused: codeOf(error) }));
  else if (order === "write")
    await coordination.files.write("/x", `by ${id}`, { holding }).then(
      () => say({ wrote: holding!.token, isTold: holding!.signal.aborted }),
      (error) => say({ refused: codeOf(error), token: holding!.token, isTold: holding!.signal.aborted }),
    );
});
say({ ready: id });
