// A host's register is compacted only after more than a thousand changes, which no world reaches by itself.
import type { Host } from "@coterie/node-kit";
import { StoredRegister } from "@coterie/node-kit/internal";
import { jsonCodec } from "@coterie/node-kit/wire";
import type { Disk } from "@coterie/ports";
import { peekJournal } from "@coterie/storage";
import { fieldsOf } from "@coterie/test-support/search/fingerprint";

const folder = "register";
const changes = jsonCodec<Parameters<StoredRegister["apply"]>[0]>();
/** Enough changes for a compaction, and enough bytes to fill a segment before it. */
const filler = { names: 1_300, nameLength: 220 } as const;

/** Releases names that no group has, until the register is compacted and deletes a segment. */
export async function compactRegister({ register }: Host, batch: number): Promise<void> {
  const nameOf = (i: number): string => `unused/${batch}-${i}-`.padEnd(filler.nameLength, "x");
  await Promise.all(Array.from({ length: filler.names }, (_, i) => register!.release(nameOf(i))));
}

/** A text that is equal for equal contents, in whatever order lists, sets and maps have them. */
function contentOf(value: unknown): string {
  if (typeof value !== "object" || value === null) return JSON.stringify(value) ?? "";
  const keyed = (pairs: Iterable<readonly [unknown, unknown]>): string[] =>
    [...pairs].map(([key, item]) => `${contentOf(key)}:${contentOf(item)}`);
  const isList = Array.isArray(value) || value instanceof Set;
  const items = isList ? [...value].map(contentOf) : keyed(value instanceof Map ? value : fieldsOf(value));
  return `{${items.sort()}}`;
}

/** The fields of the register that would differ after a restart, if this segment were deleted. */
async function lostWith(disk: Disk, path: string): Promise<string[]> {
  const [oldest, next] = (await disk.list(folder)).filter((name) => name.endsWith(".journal"));
  if (path !== `${folder}/${oldest}` || next === undefined) return [];
  const [whole, rest] = [new StoredRegister(), new StoredRegister()];
  // By its extent, the journal has given up the segment already.
  const open: Disk["open"] = (file) => disk.open(file.replace(/extent$/, "no-extent"));
  await peekJournal({ open, list: (name) => disk.list(name) } as Disk, {
    folder,
    replay(record, position) {
      const states = position < Number.parseInt(next, 10) ? [whole] : [whole, rest];
      for (const state of states) state.apply(changes.decode(record));
    },
  });
  const kept = fieldsOf(rest);
  return [...fieldsOf(whole)].flatMap(([name, value]) =>
    contentOf(value) === contentOf(kept.get(name)) ? [] : name,
  );
}

/** Fails the host if its register deletes a segment whose changes the later segments do not repeat. */
export function watchCompactions(host: Host, deleted: () => void = () => {}): void {
  const { disk } = host;
  const remove = disk.remove.bind(disk);
  disk.remove = async (path) => {
    if (path.startsWith(`${folder}/`) && path.endsWith(".journal")) {
      const lost = await lostWith(disk, path).catch((error: unknown) => {
        // A faulty disk proves nothing.
        if (error instanceof SyntaxError || error instanceof TypeError) host.fail(error);
        return [];
      });
      if (lost.length > 0) host.fail(new Error(`A compaction of the register changes ${lost.join(", ")}.`));
      deleted();
    }
    return remove(path);
  };
}
