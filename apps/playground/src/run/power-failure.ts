// Cuts a node's power before a sync has ended, and finds out what the simulated disk has kept.
import type { Platter, World } from "@coterie/simulation";

const sectorBytes = 512;

interface Write {
  readonly position: number;
  readonly bytes: Uint8Array;
}

export const unsyncedWrites = (platter: Platter, path: string): Write[] =>
  (platter.find(path)?.changes ?? []).flatMap(({ position, bytes, doomed }) =>
    bytes instanceof Uint8Array && !doomed ? [{ position, bytes }] : [],
  );

/** A disk writes each sector completely or not at all. */
export const canTear = ({ position, bytes }: Write): boolean =>
  (position % sectorBytes) + bytes.length > sectorBytes;

/** Returns the fate of the file's unsynced writes. */
export function cutPower(
  world: World<unknown>,
  id: string,
  path: string,
  tears: boolean,
): "kept" | "lost" | "torn" {
  const platter = world.platter(id);
  const { model } = platter;
  const writes = unsyncedWrites(platter, path);
  const read = (copy: "live" | "durable"): string =>
    writes.map(({ position, bytes }) => platter.find(path)?.[copy].read(position, bytes.length)).join();
  const [old, written] = [read("durable"), read("live")];
  if (tears) platter.model = { ...model, tear: 1 };
  else platter.doomUnsynced();
  world.crash(id, "power");
  platter.model = model;
  const kept = read("live");
  if (kept === written) return "kept";
  return kept === old || !platter.find(path) ? "lost" : "torn";
}
