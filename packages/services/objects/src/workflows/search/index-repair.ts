// A store may have runs that were written without their index. One worker of each type repairs the index, and then marks it.
import { asRunningWork, errorText } from "@coterie/node-kit";
import { ChangeWaiter } from "@coterie/service-kit/internal";
import { StoreLimitError } from "@coterie/store";
import { runsPrefix } from "../../core/keys.ts";
import type { Parts } from "../../node/parts.ts";
import type { Registry } from "../../node/placement/registry.ts";
import { entriesOf, idAt, markKey, readMark, readRun, scanRuns } from "./run-index.ts";

const checkEveryMs = 10_000;
const pageSize = 100;

/** Runs until the node stops, and never rejects. */
export async function keepIndex(parts: Parts, registry: Registry, type: string): Promise<void> {
  const { host, types, stopped, warn } = parts;
  while (!stopped.aborted) {
    if (registry.isHome(type, "", types.get(type)!.version))
      // A full store needs the index to find its finished runs.
      await asRunningWork(() => check(parts, type)).catch((error: unknown) => {
        // Other errors pass, and a later check tries again.
        if (error instanceof StoreLimitError)
          warn(
            "index of runs",
            `The runs of ${type} cannot be indexed, so searches are slow: ${errorText(error)}`,
          );
      });
    await new ChangeWaiter(host.clock).next([stopped], host.clock.now() + checkEveryMs);
  }
}

async function check({ store, options, stopped: signal }: Parts, type: string): Promise<void> {
  const { prefix } = options;
  const stored = { store, prefix };
  const { isValid, current } = await readMark(stored, type, { signal });
  if (isValid) return;
  for await (const page of scanRuns(stored, type, { signal })) {
    const keys = page.flatMap(({ id, run }) => entriesOf(prefix, type, id, run));
    for (let at = 0; at < keys.length; at += pageSize)
      await Promise.all(keys.slice(at, at + pageSize).map((key) => store.put(key, "", { signal })));
  }
  // This also removes the entries above whose runs have changed in the meantime.
  const all = `${runsPrefix(prefix)}${type}/`;
  for (let from: string | undefined = all; from !== undefined;) {
    const { entries, rest } = await store.range({ prefix: all, from }, { limit: pageSize, signal });
    const removeIfStale = async ({ key, revision }: (typeof entries)[number]): Promise<void> => {
      if (key === markKey(prefix, type)) return;
      const id = idAt(key.slice(key.lastIndexOf("\0") + 1));
      if (entriesOf(prefix, type, id, (await readRun(stored, type, id, { signal }))?.run).includes(key))
        return;
      await store.txn({ if: [[key, "revision", "=", revision]], do: [{ delete: key }] }, { signal });
    };
    await Promise.all(entries.map(removeIfStale));
    from = rest === null ? undefined : `${entries.at(-1)!.key}\0`;
  }
  await store.put(markKey(prefix, type), current, { signal });
}
