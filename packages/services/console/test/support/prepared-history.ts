// A node's folder with a week of history, in which the job `mails` was slow yesterday.
import { fileDisk, openAtomicFile } from "@coterie/storage";
import { HistoryTable } from "../../../cluster/src/metrics/history-table.ts";
import { emptyJobSample } from "../../../cluster/src/metrics/samples.ts";

const [minute, hour, day] = [60_000, 3_600_000, 86_400_000];

export const oddName = `<b>"odd" & name</b>`;

function jobs(count: number, waitMs: number, runMs: number, more = {}) {
  const waits = { waits: count, waitSumMs: count * waitMs, waitMaxMs: 2 * waitMs };
  const runs = { runs: count, runSumMs: count * runMs, runMaxMs: 3 * runMs };
  return { ...emptyJobSample(), completed: count, ...waits, ...runs, ...more };
}

/** Returns the start of yesterday, in UTC. `mails` was slow from 14:00 to 16:30, and the node was off a day earlier. */
export async function prepareHistory(directory: string): Promise<number> {
  const now = Date.now();
  const yesterday = Math.floor(now / day) * day - day;
  const disk = fileDisk(directory);
  for (const period of ["hour", "day", "week"] as const) {
    const table = new HistoryTable(period);
    for (let at = Math.floor(now / minute) * minute - 7 * day; at < now - minute; at += minute) {
      if (at >= yesterday - 15 * hour && at < yesterday - 9 * hour) continue;
      const load = 1.3 + Math.sin((2 * Math.PI * at) / day) + 0.2 * Math.sin(at / (7 * minute));
      const slowFor = at - yesterday - 14 * hour;
      const waitMs = 5_000 + slowFor / 150;
      const mails =
        slowFor >= 0 && slowFor < 2.5 * hour
          ? jobs(30, waitMs, 4_000, {
              backlog: Math.round(waitMs / 50),
              oldestWaitMs: 1.5 * waitMs,
              failedAttempts: 4,
              failed: 1,
            })
          : jobs(Math.round(60 * load), 40 + 20 * load, 200);
      const all = new Map([
        ["mails", mails],
        ["thumbnails", jobs(Math.round(20 * load), 30, 700)],
        [oddName, jobs(1, 5, 5)],
      ]);
      table.add(at, {
        node: { seenMs: minute, writes: 100, writeSumMs: 200 + 80 * load, writeMaxMs: 10 },
        jobs: all,
      });
    }
    await (await openAtomicFile(disk, `history/${period}`)).replace(table.encode());
  }
  return yesterday;
}
