import { seededRandom } from "@coterie/host";
import { Log, logStart } from "@coterie/log-engine";
import { defaultLeaderOptions } from "@coterie/replication/internal";
import { RaftCore } from "../src/core/raft-core.ts";
import type { Message } from "../src/gen/raft.ts";

const ids = ["a", "b", "c"];
const valueBytes = 100;
const keptEntries = 10_000;

/** How many entries per second three cores in one process commit and apply, in batches, without input or output. */
export function entriesPerSecond(batch: number, entries: number): number {
  const cores = new Map(ids.map((id) => [id, newCore(id)]));
  const network: { from: string; to: string; message: Message }[] = [];
  let applied = 0;
  let now = 0;

  const carryOut = (id: string, effects: ReturnType<RaftCore["drain"]>): void => {
    for (const effect of effects) {
      if (effect.type === "send") network.push({ from: id, to: effect.to, message: effect.message });
      else if (effect.type === "persist") carryOut(id, effect.whenDurable);
      else if (effect.type === "stored") cores.get(id)!.stored(effect, now);
      else if (effect.type === "apply") {
        applied += effect.entries.length;
        const { index } = effect.entries.at(-1)!;
        cores.get(id)!.applied(index);
        cores.get(id)!.compact(index - keptEntries);
      }
    }
  };
  const drain = (id: string): void => {
    for (let effects = cores.get(id)!.drain(); effects.length > 0; effects = cores.get(id)!.drain())
      carryOut(id, effects);
  };
  const settle = (): void => {
    for (let at = 0; at < network.length; at++) {
      const { from, to, message } = network[at]!;
      cores.get(to)!.receive(from, message, now);
      drain(to);
    }
    network.length = 0;
  };

  now = 10_000;
  cores.get("a")!.advance(now);
  drain("a");
  settle();
  const data = new Uint8Array(valueBytes);
  applied = 0;
  const began = performance.now();
  for (let proposed = 0; proposed < entries; proposed += batch) {
    for (let i = 0; i < batch; i++) cores.get("a")!.propose(data, now);
    drain("a");
    settle();
  }
  const seconds = (performance.now() - began) / 1000;
  if (applied < entries * ids.length)
    throw new Error(`only ${applied} of ${entries * ids.length} were applied`);
  return entries / seconds;
}

function newCore(id: string): RaftCore {
  const voters = ids.map((voter) => ({ id: voter, address: "" }));
  const recovered = {
    state: null,
    log: new Log(),
    snapshot: logStart,
    applied: logStart,
    replaced: false,
    configurationIndex: 0,
    configurations: [],
    configuration: { voters, outgoing: [], learners: [] },
  };
  return new RaftCore({ ...defaultLeaderOptions, id, epoch: 1 }, seededRandom(id), recovered, 0);
}
