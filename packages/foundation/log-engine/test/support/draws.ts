// For model tests of other packages that cannot use `checkStateMachine`, because they drive a whole server.
import { createRun } from "../../src/testing/check-run.ts";

/** Calls `play` once for each seed, with the means to draw that `checkStateMachine` has. `FC_SEED` selects other seeds. */
export async function forEachSeed(seeds, play) {
  const first = ((Number(process.env.FC_SEED || 1) - 1) * seeds) >>> 0;
  for (let seed = first; seed < first + seeds; seed++)
    try {
      await play({ ...createRun(seed, undefined, undefined), seed, isFirst: seed === first });
    } catch (error) {
      throw new Error(`seed ${seed}: ${error.message}`, { cause: error });
    }
}
