/** One measurement of an aged board in a separate process: `aged-worker.ts LOADER LIBRARY TASK WRITERS CACHE`. Prints a number. */
import assert from "node:assert/strict";
import { type Board, boardDrivers } from "./aged-drivers.ts";
import { cpuMs, kept, memory } from "./measure.ts";
import { workerArguments } from "./worker-arguments.ts";

const { loader, library, task, size, file } = workerArguments();
const [figure, until] = task.split(" ");
const lanes = 100;

const { load } = await import(loader);
const open = await boardDrivers[library]!(load);

/** Each writer adds two cards, edits the two before, and deletes the two before these. To save time, it opens only its lane. */
function aged(): Uint8Array {
  const board = open();
  for (let lane = 0; lane < lanes; lane++) {
    const keys: string[] = [];
    let bytes: Uint8Array | undefined;
    for (let at = 0; at < size / lanes; at++) {
      const writer = open(bytes);
      for (const key of keys.slice(-4, -2)) writer.remove(key);
      for (const key of keys.slice(-2)) writer.edit(key);
      keys.push(crypto.randomUUID(), crypto.randomUUID());
      for (const key of keys.slice(-2)) writer.add(key);
      bytes = writer.encode();
    }
    board.apply(bytes!);
  }
  return board.encode();
}

const bytes = kept(file("aged"), aged);

function use(): Board {
  const board = open(bytes);
  const keys = board.read();
  assert.equal(keys.length, 4 * lanes);
  if (until === "open") return board;
  let events = 0;
  board.listen(() => void events++);
  board.edit(keys[0]!);
  assert.equal(events, 1);
  if (until === "encode") board.encode();
  return board;
}

process.stdout.write(
  String(figure === "bytes" ? bytes.length : figure === "time" ? cpuMs(use) : await memory(use)),
);
