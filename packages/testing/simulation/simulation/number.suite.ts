// One node that stores a number in a file. Without `sync` it answers before the number is durable, as planted
// bugs do.
import type { Host } from "@coterie/host";
import { type RegisterCall, registers, type Suite } from "../src/index.ts";

interface Keeper {
  get(): number | null;
  put(value: number): Promise<void>;
}

async function startKeeper(host: Host, sync: boolean): Promise<Keeper> {
  const file = await host.disk.open("number", { create: true });
  await host.disk.syncFolder("");
  const bytes = Buffer.from(await file.read(0, 8));
  // The last process may have crashed between write and sync. The number must be durable before it is read.
  if (sync) await file.sync();
  let durable = bytes.length === 8 ? bytes.readDoubleBE() : null;
  let last = Promise.resolve();
  return {
    get: () => durable,
    put(value) {
      last = last.then(async () => {
        const record = Buffer.alloc(8);
        record.writeDoubleBE(value);
        await file.write(0, [record]);
        host.reach("number:written");
        if (sync) await file.sync();
        durable = value;
        host.reach("number:synced");
      });
      return last;
    },
  };
}

export function number({ sync }: { readonly sync: boolean }): Suite<Keeper, RegisterCall> {
  return {
    name: sync ? "number" : "number-without-sync",
    nodes: 1,
    node: (host) => startKeeper(host, sync),
    faults: ["crash", "pause", "clock", "disk-slow"],
    workload: registers({
      keys: 1,
      get: (node) => node.get(),
      put: (node, _, value) => node.put(value),
    }),
  };
}

export const suite: ReturnType<typeof number> = number({ sync: true });
