// Ledgers and members of shared ledgers on a disk in memory, with a clock that the test advances.
import { memoryDisk } from "@coterie/storage";
import { ManualClock } from "@coterie/test-support";
import { readSigner } from "../../src/core/signatures/keys.ts";
import { createKey, verifierOf } from "../../src/index.ts";
import { openLedger } from "../../src/node/open-ledger.ts";
import { parentOf } from "../../src/node/public-files.ts";
import { LedgerMachine } from "../../src/shared/ledger-machine.ts";
import { LogWriter } from "../../src/shared/log-writer.ts";

export const name = "example.com/audit";
export const key = createKey(name);
export const [signer, log] = [readSigner(key), verifierOf(key)];
export const publishMs = 100;
const settings = { name, publishMs, segmentBytes: 2 ** 14, witnesses: [], witnessMs: 1_000, sync: true };

export const texts = (first, count) => Array.from({ length: count }, (_, i) => `${first + i}`.padEnd(60));

/** A disk that awaits `scene.onStep(method, path)` before each call on itself or on a file. */
function watched(disk, scene) {
  const watch = (target, path) =>
    new Proxy(target, {
      get(_, method) {
        if (typeof target[method] !== "function") return target[method];
        if (typeof method === "symbol" || method === "readNow")
          return (...values) => target[method](...values);
        return async (...values) => {
          await scene.onStep(method, path ?? values[0]);
          const result = await target[method](...values);
          return method === "open" ? watch(result, values[0]) : result;
        };
      },
    });
  return watch(disk);
}

function sceneOf(disk, { onStep = () => {}, keys, ...about }) {
  const scene = { disk, clock: new ManualClock(), onStep };
  const parts = { disk: watched(disk, scene), clock: scene.clock, signer, ...keys };
  return [scene, { ...parts, settings: { ...settings, ...about } }];
}

export async function open(disk = memoryDisk(), about = {}) {
  const [scene, parts] = sceneOf(disk, about);
  const failures = [];
  return Object.assign(scene, {
    failures,
    ledger: await openLedger({ ...parts, fail: (cause) => failures.push(cause) }),
  });
}

export async function openMember(disk = memoryDisk(), about = {}) {
  const [scene, parts] = sceneOf(disk, about);
  const writer = new LogWriter();
  writer.machine = new LedgerMachine(parts.disk, { ...parts, writer });
  return Object.assign(scene, { writer, machine: writer.machine, records: await writer.machine.open() });
}

/** The contents of all files, by path. */
export async function filesOf(disk, folder = "") {
  const files = new Map();
  for (const name of await disk.list(folder)) {
    const path = folder === "" ? name : `${folder}/${name}`;
    const file = await disk.open(path).catch(() => undefined);
    if (file) files.set(path, Buffer.from(await file.read(0, await file.size())));
    else for (const entry of await filesOf(disk, path)) files.set(...entry);
  }
  return files;
}

/** A disk with these files. Those without contents are left out. */
export async function diskOf(files) {
  const disk = memoryDisk();
  for (const [path, bytes] of new Map(files)) {
    if (bytes === undefined) continue;
    if (path.includes("/")) await disk.createFolder(parentOf(path));
    await (await disk.open(path, { create: true })).write(0, [Buffer.from(bytes)]);
  }
  return disk;
}
