import { seededRandom } from "@coterie/host";
import { mergeUndeleted } from "../../src/core/storage/merged-values.ts";
import { Table } from "./cores.ts";

const merge = mergeUndeleted((later, earlier) => Uint8Array.from(new Set([...later, ...earlier])).sort());
const named = (prefix, count) => Array.from({ length: count }, (_, i) => `${prefix}${i}`);

/**
 * Nodes join, leave and restart in quick succession, and each learns of that after its own delay. The table already has horizons.
 * Returns what is wrong: a horizon that has passed a value which its node lacks, a node that has stopped, or a wrong read.
 */
export function churn(seed: number): string | undefined {
  const random = seededRandom(seed);
  const pick = (list) => list[random.between(0, list.length - 1)];
  const copies = pick([1, 2, 3, 3, 3]);
  const table = new Table(3, {
    copies,
    merge: pick([undefined, merge]),
    whenAwayTooLong: "stop",
    canBeReplaced: true,
    keepDeletedMs: 60_000,
    repairIntervalMs: 10_000,
    handoffBytesPerSecond: pick([10_000, 40_000]),
  });
  const [live, deleted] = [named("k", 150), named("d", 150)];
  for (const key of [...live, ...deleted]) table.put("n1", key, "v");
  for (const key of deleted) {
    table.delete("n1", key);
    table.run(200);
  }
  table.run(45_000);

  const running = new Set(table.members);
  const lagMs = pick([500, 2_500]);
  const leavers = new Set();
  const events = [];
  /** Each running node sees the members change after its own delay. */
  const announce = (change) => {
    table.members = change(table.members);
    for (const id of running)
      events.push({
        at: table.now + random.float() * lagMs,
        act: () => table.views.set(id, change(table.views.get(id))),
      });
  };
  const join = (id) => {
    announce((members) => [...members.filter((one) => one !== id), id]);
    running.add(id);
    table.views.set(id, table.members);
    table.start(id);
  };
  const leave = (id) => {
    leavers.add(id);
    table.settled.delete(id);
    table.core(id).leave(table.now);
  };
  const falseHorizon = () => {
    for (const id of running) {
      const { replica } = table.core(id);
      const key = live.find((one) => !replica.store.get(one) && replica.horizonAt(one) > 0);
      if (key) return `${id} has a horizon, but lacks ${key}`;
    }
  };
  const pass = (forMs) => {
    for (const end = table.now + forMs; table.now < end; table.run(100)) {
      events.sort((one, other) => one.at - other.at);
      while (events[0]?.at <= table.now) events.shift().act();
      const wasQuiet = events.length === 0;
      for (const id of leavers) {
        if (!table.settled.has(id) || !wasQuiet) continue;
        for (const set of [leavers, running]) set.delete(id);
        table.stop(id);
        announce((members) => members.filter((one) => one !== id));
      }
    }
    return falseHorizon();
  };

  for (const id of running) table.views.set(id, table.members);
  for (let step = 0; step < 8; step++) {
    const staying = [...running].filter((id) => !leavers.has(id));
    const action = pick(["join", "join", "leave", "restart"]);
    if (action === "restart") table.start(pick(staying));
    else if (action === "leave" && staying.length > 3 && events.length === 0)
      for (const id of new Set([pick(staying), ...(staying.length > 4 ? [pick(staying)] : [])])) leave(id);
    else join(`s${seed}.${step}`);
    const wrong = pass(pick([100, 300, 1_500, 4_000]));
    if (wrong) return wrong;
  }
  const wrong = pass(30_000);
  if (wrong) return wrong;
  if (table.stopped.length > 0) return `${table.stopped} have stopped`;
  if (leavers.size > 0) return `${[...leavers]} cannot leave`;
  const misread = [...live, ...deleted].find(
    (key) => table.get(table.members[0], key, 500) !== (key < "k" ? undefined : "v"),
  );
  return (
    misread && `${misread} is read as ${table.get(table.members[0], misread, 500)}, with ${copies} copies`
  );
}
