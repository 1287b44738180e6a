import { type Host, type NodeId, sleep } from "@coterie/host";
import { type Bucket, RefusedError } from "../../src/backup/buckets/bucket.ts";

/** With `unanswered`, a request takes effect and then fails. With `late`, it takes effect after its caller has given up. */
export const bucketFaults = ["refused", "unanswered", "slow", "late"] as const;
export type BucketFault = (typeof bucketFaults)[number] | "denied";

export interface BucketRequest {
  readonly from: NodeId;
  readonly method: "create" | "read" | "list" | "remove";
  readonly name: string;
}

/** A bucket in memory that all machines of a world reach. */
export class SimulatedBucket {
  readonly objects: Map<string, Uint8Array> = new Map();
  /** The requests that have taken effect. */
  readonly served: BucketRequest[] = [];
  /** The names of all full copies that were ever completed, oldest first. */
  readonly bases: string[] = [];
  /** Chooses the fault of each request. `draw` returns a random number below 1. */
  fault: ((request: BucketRequest, draw: () => number) => BucketFault | undefined) | undefined;

  /** The folder of the branch that has the newest full copy. */
  get branch(): string {
    return this.bases.at(-1)!.split("bases/")[0]!;
  }

  names(folder: string): string[] {
    return [...this.objects.keys()].filter((name) => name.startsWith(folder)).sort();
  }

  /** The objects of the newest full copy. */
  newestCopy(): string[] {
    const base = this.bases.at(-1)!;
    return [base, ...this.names(base.replace(/bases\/(\d+).*/, "parts/$1"))];
  }

  /** The bucket as one process uses it. */
  at(host: Host): Bucket {
    const { objects } = this;
    const random = host.random.fork("bucket");
    const serve = async <Value>(
      method: BucketRequest["method"],
      name: string,
      act: () => Value,
    ): Promise<Value> => {
      const request = { from: host.id, method, name };
      const fault = this.fault?.(request, () => random.float());
      await sleep(host.clock, fault === "late" ? 11_000 : random.between(1, fault === "slow" ? 2_000 : 10));
      if (fault === "refused") throw new Error("503 Slow Down");
      if (fault === "denied") throw new RefusedError("403 Access Denied");
      const value = act();
      this.served.push(request);
      await sleep(host.clock, 2);
      if (fault === "unanswered") throw new Error("The connection was reset.");
      return value;
    };
    return {
      url: "sim://bucket",
      create: (name, bytes) =>
        serve("create", name, () => {
          if (objects.has(name)) return false;
          objects.set(name, Uint8Array.from(bytes));
          if (name.includes("bases/")) this.bases.push(name);
          return true;
        }),
      read: (name) => serve("read", name, () => objects.get(name)?.slice()),
      list: (folder, after) =>
        serve("list", folder, () =>
          this.names(folder)
            .filter((name) => name > after)
            .slice(0, 7),
        ),
      remove: (name) => serve("remove", name, () => void objects.delete(name)),
    };
  }
}
