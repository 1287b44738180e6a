import { type Host, sleep } from "@coterie/host";
import type { Bucket } from "../../src/backup/bucket.ts";

/** With `unanswered`, a request takes effect and then fails. With `late`, it takes effect after its caller has given up. */
export const bucketFaults = ["refused", "unanswered", "slow", "late"] as const;

/** A bucket in memory that all machines of a world reach. */
export class SimulatedBucket {
  readonly objects: Map<string, Uint8Array> = new Map();
  /** The number of full copies that were ever completed. */
  bases = 0;
  fault: { readonly kind: (typeof bucketFaults)[number]; readonly chance: number } | undefined;

  names(folder: string): string[] {
    return [...this.objects.keys()].filter((name) => name.startsWith(folder)).sort();
  }

  /** The bucket as one process uses it. */
  at(host: Host): Bucket {
    const { objects } = this;
    const random = host.random.fork("bucket");
    const request = async <Value>(act: () => Value): Promise<Value> => {
      const fault = this.fault && random.float() < this.fault.chance ? this.fault.kind : undefined;
      await sleep(host.clock, fault === "late" ? 11_000 : random.between(1, fault === "slow" ? 2_000 : 10));
      if (fault === "refused") throw new Error("503 Slow Down");
      const value = act();
      await sleep(host.clock, 2);
      if (fault === "unanswered") throw new Error("The connection was reset.");
      return value;
    };
    return {
      url: "sim://bucket",
      create: (name, bytes) =>
        request(() => {
          if (objects.has(name)) return false;
          objects.set(name, Uint8Array.from(bytes));
          if (name.startsWith("bases/")) this.bases++;
          return true;
        }),
      read: (name) => request(() => objects.get(name)?.slice()),
      list: (folder, after) =>
        request(() =>
          this.names(folder)
            .filter((name) => name > after)
            .slice(0, 7),
        ),
      remove: (name) => request(() => void objects.delete(name)),
    };
  }
}
