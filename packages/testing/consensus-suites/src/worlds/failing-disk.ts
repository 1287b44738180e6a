import { equal, ok } from "node:assert/strict";
import type { LogCase } from "@coterie/log-engine/contract";
import { type Host, withHost } from "@coterie/node-kit";
import type { Disk, DiskFile } from "@coterie/ports";
import { DiskError } from "@coterie/storage";
import { places } from "./places.ts";
import { Scene, type TriedMember } from "./scene.ts";

/** Forwards every call to `target`, unless `refuse` returns an error for it. */
function guarded<Target extends object>(
  target: Target,
  refuse: (name: string) => Error | undefined,
  answered: (answer: unknown) => unknown = (answer) => answer,
): Target {
  return new Proxy(target, {
    get(_, name) {
      const value: unknown = Reflect.get(target, name, target);
      if (typeof value !== "function") return value;
      return (...args: unknown[]) => {
        const error = typeof name === "string" ? refuse(name) : undefined;
        return error === undefined ? answered(value.apply(target, args)) : Promise.reject(error);
      };
    },
  });
}

/** A disk that fails after a number of operations. */
class DyingDisk {
  done = 0;
  #left: number;

  constructor(operations: number) {
    this.#left = operations;
  }

  get isDead(): boolean {
    return this.#left <= 0;
  }

  readonly #refuse = (name: string): Error | undefined => {
    if (name === "close") return undefined;
    this.done++;
    return this.#left-- > 0 ? undefined : new DiskError(`${name} failed: the disk is dead`);
  };

  lend(host: Host): Host {
    const file = (opened: DiskFile): DiskFile => guarded(opened, this.#refuse);
    const disk = guarded<Disk>(host.disk, this.#refuse, (answer) =>
      answer instanceof Promise ? answer.then((found) => (isFile(found) ? file(found) : found)) : answer,
    );
    return withHost(host, { disk });
  }
}

function isFile(found: unknown): found is DiskFile {
  return typeof found === "object" && found !== null && "sync" in found;
}

/**
 * The disk of a restarted member fails after n operations, for every n until the member has caught up. Then the member
 * restarts with the data that was written.
 */
export function failingDiskCase(suite: TriedMember): LogCase {
  return {
    name: "a disk that fails after any number of operations stops its member, and no acknowledged write is lost",
    async run() {
      let stopped = 0;
      let tried = 0;
      for (const operations of places(1_000)) {
        tried++;
        const dying = new DyingDisk(operations);
        let victim: string | undefined;
        const scene = new Scene(operations, suite, {
          lend: (host) => (host.id === victim ? dying.lend(host) : host),
        });
        const { world } = scene;
        victim = await scene.choose("follower");
        await scene.write(100);
        world.crash(victim);
        world.start(victim);
        await scene.write(150);
        stopped += world.failures.length;
        world.crash(victim);
        victim = undefined;
        const { isDead } = dying;
        equal(await scene.verdict(), undefined, `the disk died after ${operations} operations`);
        if (!isDead) break;
        ok(operations < 990, "the member never stops using its disk");
      }
      ok(stopped > tried / 2, `only ${stopped} disks stopped their member`);
    },
  };
}

const faultsTried = 40;

/** In each world, one sync fails or the disk fills up, each time at a different moment. */
export function diskFaultCases(suite: TriedMember): LogCase[] {
  return (["a failing sync", "a full disk"] as const).map((fault) => ({
    name: `${fault} stops a member during any write, and the member restarts with all its data`,
    async run() {
      let stopped = 0;
      const tried = places(faultsTried);
      for (const at of tried) {
        const scene = new Scene(1_000 + at, suite);
        const victim = await scene.choose(at % 2 === 0 ? "leader" : "follower");
        await scene.write(20 + at * 3);
        const platter = scene.world.platter(victim);
        if (fault === "a failing sync") platter.failingSyncs = 1;
        else platter.full = true;
        await scene.write(150);
        // Continue writing until the sync fails, because the member may have had nothing to write until now.
        for (let more = 0; platter.failingSyncs > 0 && more < 10; more++) await scene.write(150);
        stopped += scene.world.failures.length;
        platter.full = false;
        scene.restartAfter(victim, 100);
        await scene.write(200);
        equal(await scene.verdict(), undefined, `${fault} after ${20 + at * 3} ms`);
      }
      // A member only notices a full disk when a file has to grow. Journal segments are preallocated, but snapshots are not.
      ok(
        stopped >= (fault === "a failing sync" ? tried.length : tried.length / 8),
        `${stopped} members were stopped`,
      );
    },
  }));
}
