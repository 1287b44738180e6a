import type { Wait } from "@coterie/host";
import type { Workload } from "@coterie/simulation";
import { box, list, type Member } from "./member.ts";

export type Call =
  /** Work under a lock for a while. What does not heed its signal goes on after the lock is lost. */
  | { readonly op: "lock"; readonly lock: string; readonly forMs: number; readonly heeds: boolean }
  | { readonly op: "write" | "remove"; readonly path: string }
  /** Files that all nodes cache, and reads of these. */
  | { readonly op: "configure" | "cached"; readonly path: string }
  /** Changes who may have a file, at a member; reads it, or writes it, at a client. */
  | { readonly op: "rule"; readonly isIn: boolean }
  | { readonly op: "peek" }
  | { readonly op: "poke" };

/** Resolves once the work has begun: how long that takes is no matter of the service. */
function lock(
  { coordination, host: { clock }, acts }: Member,
  { lock, forMs, heeds }: Extract<Call, { op: "lock" }>,
  { timeoutMs, signal }: Wait,
): Promise<void> {
  const { promise, resolve: begun, reject } = Promise.withResolvers<void>();
  const work = coordination.withLock(
    lock,
    async ({ token, signal }) => {
      acts.push({ type: "entered", lock, token });
      begun();
      let stop = (): void => {};
      signal.addEventListener("abort", () => {
        acts.push({ type: "told", lock, token });
        if (heeds) stop();
      });
      await new Promise<void>((resolve) => {
        stop = resolve;
        clock.wake(clock.now() + forMs, resolve);
      });
      if (!heeds || !signal.aborted) acts.push({ type: "wrote", lock, token });
      acts.push({ type: "left", lock, token });
    },
    { timeoutMs, signal },
  );
  work.catch(reject);
  return promise;
}

async function readCached({ cache, acts }: Member, path: string, wait: Wait): Promise<void> {
  const call = acts.length;
  acts.push({ type: "asked", path, call });
  const revision = (await cache.read(path, wait))?.revision ?? 0;
  acts.push({ type: "read", path, call, revision });
}

async function changeList(
  { acts, coordination: { files, rights } }: Member,
  isIn: boolean,
  wait: Wait,
): Promise<void> {
  // The list counts only once the box names it.
  if ((await rights.get(box, wait)).write !== "box") return;
  const expected = (await files.read(list, wait))?.revision;
  if (expected === undefined) return;
  acts.push({ type: "ruling", isIn, expected });
  const { revision } = await files.write(list, isIn ? "*" : "", { ...wait, ifRevision: expected });
  acts.push({ type: "ruled", isIn, revision });
}

async function peek({ acts, coordination: { files }, privateCache }: Member, wait: Wait): Promise<void> {
  const peek = acts.length;
  acts.push({ type: "peeking", peek });
  await (peek % 2 === 0 ? privateCache : files).read(box, wait);
  acts.push({ type: "peeked", peek });
}

/** Locks that are held for a moment or for longer than a lease, and files that come and go. */
export const workload: Workload<Member, Call> = {
  draw(random) {
    if (random.float() < 0.4) {
      const forMs = random.float() < 0.5 ? random.between(0, 50) : random.between(0, 4_000);
      return { op: "lock", lock: `l${random.between(1, 2)}`, forMs, heeds: random.float() < 0.5 };
    }
    if (random.float() < 0.6)
      return { op: random.float() < 0.4 ? "configure" : "cached", path: `/config/${random.between(1, 2)}` };
    return { op: random.float() < 0.7 ? "write" : "remove", path: `/data/${random.between(1, 5)}` };
  },
  async perform(member, call, wait) {
    const { acts, coordination } = member;
    const { files } = coordination;
    if (call.op === "lock") await lock(member, call, wait);
    else if (call.op === "rule")
      await (member.isMember ? changeList(member, call.isIn, wait) : peek(member, wait));
    else if (call.op === "poke")
      await (member.isMember ? files.read(box, wait) : files.write(box, "x", wait));
    else if (call.op === "peek") await (member.isMember ? files.read(box, wait) : peek(member, wait));
    else if (call.op === "cached") await readCached(member, call.path, wait);
    else if (call.op === "configure") {
      const { revision } = await files.write(call.path, "x", wait);
      acts.push({ type: "acknowledged", path: call.path, revision });
    } else if (call.op === "write") await files.write(call.path, "x", wait);
    else await files.remove(call.path, wait);
  },
  hadNoEffect: (error) => (error as { mayCommit?: boolean }).mayCommit === false,
  probe: { op: "lock", lock: "l1", forMs: 1, heeds: true },
};
