// Plays the sequences of the model test on a member in memory and a member on disk, which must never differ.
import { deepStrictEqual } from "node:assert/strict";
import { join } from "node:path";
import { seededRandom } from "@coterie/host";
import { limits } from "../../src/core/limits.ts";
import { Machine } from "../../src/core/machine.ts";
import { DiskMachine } from "../../src/node/disk/disk-machine.ts";
import { checkModel, emitting, observe } from "./check-model.ts";
import { situations } from "./model.ts";

export const snapshotOf = (machine) => Buffer.concat([...machine.snapshot()]);

export async function* chunksOf(bytes) {
  yield bytes;
}

const states = ["held", "ready", "delayed", "blocked"];

/** Also reads the indexes of places and keys, from the start and from a cursor. */
function observeAll(machine) {
  const lists = machine.query({ type: "queues" }).flatMap((queue) =>
    [{ wanted: states }, { key: "k" }].map((filter) => {
      const first = machine.query({ type: "list-messages", queue, limit: 2, ...filter });
      return [
        first,
        machine.query({ type: "list-messages", queue, limit: 99, after: first.next, ...filter }),
      ];
    }),
  );
  const history = [[], ["x"]].map((tags) => machine.query({ type: "search", tags, limit: 20 }));
  history.push(history[0].messages.map(({ id }) => machine.query({ type: "events", id, from: 0 })));
  return [machine.digest(), machine.state.suspects, observe(machine), lists, history];
}

const withoutVersion = ({ version: _, ...command }) => command;

/** Returns how often the rare events have happened. Changes `limits`. */
export async function checkDisk(folder, seeds) {
  const sequences = new Map();
  const onStep = (settings, command, at) =>
    sequences.set(settings, [...(sequences.get(settings) ?? []), { command, at }]);
  // Few sequences do not reach all situations.
  await checkModel({ seeds, situations, onStep }).catch((error) => {
    if (!error.message.startsWith("no sequence reached")) throw error;
  });
  const counts = { lostCommands: 0, restores: 0, copies: 0, pauses: 0 };
  for (const [i, [settings, steps]] of [...sequences].entries()) {
    Object.assign(limits, settings.limits);
    // Version 0 of these commands leaves stale records in the indexes, which the model does not have.
    const isOld = i % 3 === 0;
    if (isOld)
      for (const step of steps)
        if (["purge", "move"].includes(step.command.type)) step.command = withoutVersion(step.command);
    await play(join(folder, `${i}.sqlite`), steps, seededRandom(i), isOld, counts).catch((cause) => {
      throw new Error(`sequence ${i}: ${cause.message}`, { cause });
    });
  }
  return counts;
}

export async function play(path, steps, random, isOld, counts) {
  const sizes = {
    unwrittenMax: random.between(0, 12),
    unwrittenBytesMax: 2_000,
    cachedBytesMax: 1_000,
    stepMs: 0,
  };
  const events = { memory: [], disk: [] };
  const memory = emitting(new Machine(), (event) => events.memory.push(event));
  const create = () => emitting(new DiskMachine(path, sizes), (event) => events.disk.push(event));
  const recordsAt = (count) => new Map([["count", Uint8Array.of(count)]]);
  let disk = create();
  await disk.open();
  for (const [i, { command, at }] of steps.entries()) {
    [events.memory, events.disk] = [[], []];
    if (random.float() < 0.5)
      while (!disk.prepareApply(command, at)) {
        if (random.float() < 0.05) observeAll(disk);
        counts.pauses++;
      }
    deepStrictEqual(disk.apply(command, at), memory.apply(command, at), `the result of command ${i}`);
    deepStrictEqual(events.disk, events.memory, `the events of command ${i}`);
    const drawn = random.float();
    if (drawn < 0.7) await disk.store(recordsAt(i + 1));
    if (drawn < 0.1) await disk.sync();
    else if (drawn < 0.15) deepStrictEqual(snapshotOf(disk), snapshotOf(memory), `the snapshot after ${i}`);
    else if (drawn < 0.16 && !isOld) {
      await disk.restore(chunksOf(snapshotOf(memory)), recordsAt(i + 1));
      counts.restores++;
    } else if (drawn < 0.17) {
      const copy = disk.fileTransfer.copy();
      if (copy) deepStrictEqual(await disk.fileTransfer.install(copy), recordsAt(i + 1));
      if (copy) counts.copies++;
    }
    if (random.float() < 0.08) {
      // Closing discards the open transaction, as a crash does.
      await disk.close();
      disk = create();
      const lost = steps.slice((await disk.open()).get("count")?.[0] ?? 0, i + 1);
      for (const step of lost) disk.apply(step.command, step.at);
      counts.lostCommands += lost.length;
    }
    if (random.float() < 0.3) deepStrictEqual(observeAll(disk), observeAll(memory), `the state after ${i}`);
  }
  await disk.store(recordsAt(steps.length));
  deepStrictEqual(snapshotOf(disk), snapshotOf(memory), "the last snapshot");
  for (const _ of disk.verify());
  await disk.close();
}
