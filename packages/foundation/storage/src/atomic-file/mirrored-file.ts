import type { Disk } from "@coterie/ports";
import { isDamage } from "../errors.ts";
import { type AtomicFile, openAtomicFile, readAtomicFile } from "./atomic-file.ts";

/** A small JSON object that a node cannot get back from its peers, such as its identity. It is stored in two atomic files. */
export interface MirroredFile<Value> {
  /** The durable value; `undefined` if no value was ever stored. */
  readonly value: Value | undefined;
  /** As `AtomicFile.replace`. The files get the value as it is now, but `value` shares its nested objects: do not change them. */
  replace(value: Value): Promise<void>;
  /** Reads both files, and writes those again that have changed. Resolves with the number of bytes read. */
  verify(): Promise<number>;
}

/** `writes` counts the replacements. Versions that keep no mirror do not store it. */
type Stored<Value> = Value & { readonly writes?: number };

interface Found<Value> {
  readonly stored: Stored<Value> | undefined;
  /** The file that lacks the value, if there is one. */
  readonly behind: string | undefined;
  /** What is wrong with that file. A mirror that is only behind is not damaged: a crash may be the reason. */
  readonly damage: string | undefined;
}

const mirrorOf = (path: string): string => `${path}.mirror`;

async function find<Value>(disk: Disk, path: string): Promise<Found<Value>> {
  const errors: Error[] = [];
  const read = async (one: string): Promise<Stored<Value> | undefined> => {
    try {
      const bytes = await readAtomicFile(disk, one);
      return bytes && JSON.parse(new TextDecoder().decode(bytes));
    } catch (error) {
      if (!isDamage(error)) throw error;
      errors.push(error as Error);
      return undefined;
    }
  };
  // The mirror is written last. So it is read first, in case another process is writing.
  const [mirror, main] = [await read(mirrorOf(path)), await read(path)];
  const damage = errors.at(-1)?.message;
  if (main === undefined && mirror === undefined && errors.length > 0) throw errors.at(-1);
  if (JSON.stringify(main) === JSON.stringify(mirror)) return { stored: main, behind: undefined, damage };
  if (main !== undefined && (main.writes ?? Number.POSITIVE_INFINITY) >= (mirror?.writes ?? 0))
    return { stored: main, behind: mirrorOf(path), damage };
  return {
    stored: mirror,
    behind: path,
    damage: damage ?? `${path} is ${main ? "an older copy" : "missing"}`,
  };
}

function withoutCount<Value>(stored: Stored<Value> | undefined): Value | undefined {
  if (stored === undefined) return undefined;
  const { writes: _, ...value } = stored;
  return value as Value;
}

/** The value of a mirrored file. Changes nothing, so the file may be open elsewhere. Rejects like `openMirroredFile`. */
export async function readMirroredFile<Value extends object>(
  disk: Disk,
  path: string,
): Promise<Value | undefined> {
  return withoutCount((await find<Value>(disk, path)).stored);
}

/**
 * Opens the atomic files `path` and `path.mirror`. If one of them is damaged, missing or older, it gets the other's value, and
 * `repaired` is called with what was wrong. Rejects with `AtomicFileCorruptError`, and changes nothing, if no good copy exists.
 */
export async function openMirroredFile<Value extends object>(
  disk: Disk,
  path: string,
  repaired: (damage: string) => void,
): Promise<MirroredFile<Value>> {
  const found = await find<Value>(disk, path);
  let { stored } = found;
  let writes = stored?.writes ?? 0;
  const files = new Map<string, AtomicFile>();
  for (const one of [path, mirrorOf(path)])
    files.set(one, await openAtomicFile(disk, one, { discardsDamage: true }));
  const encode = (value: unknown): Uint8Array => new TextEncoder().encode(JSON.stringify(value));
  if (found.behind !== undefined) await files.get(found.behind)!.replace(encode(stored));
  if (found.damage !== undefined) repaired(found.damage);
  let last: Promise<void> = Promise.resolve();
  return {
    get value() {
      return withoutCount(stored);
    },
    replace(value) {
      const next = { ...value, writes: ++writes };
      const bytes = encode(next);
      last = last.then(async () => {
        for (const file of files.values()) await file.replace(bytes);
        stored = next;
      });
      return last;
    },
    async verify() {
      let bytes = 0;
      for (const file of files.values()) {
        const damage = await file.repair!();
        if (damage) repaired(damage.message);
        bytes += file.value?.length ?? 0;
      }
      return bytes;
    },
  };
}
