import { seededRandom } from "@coterie/host";
import test from "ava";
import { results } from "../simulation/program.ts";
import { draw, expected, pick, runProcess } from "../simulation/random-program.ts";

for (const allSynchronous of [false, true])
  test(`random programs match the simple model${allSynchronous ? ", with every SEND made SSEND" : ""}`, async (t) => {
    const count = Number(process.env.COTERIE_PROGRAMS ?? 8);
    for (let seed = 1; seed <= count; seed++) {
      const random = seededRandom(seed);
      const processes = draw(random, allSynchronous);
      const network = { loss: pick(random, 2) * 0.1, reorder: pick(random, 2) * 0.2, duplicate: 0.1 };
      const received = await results({ size: processes.length, seed, network }, (comm, { sleep }) =>
        runProcess(comm, processes[comm.rank]!, random, {
          pause: () => sleep(5),
          settle: () => sleep(10_000).then(() => comm.barrier()),
        }),
      );
      t.deepEqual(received, expected(processes), `seed ${seed}`);
    }
  });
