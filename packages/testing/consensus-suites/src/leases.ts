import type { Host } from "@coterie/node-kit";
import type { Clock, NodeId } from "@coterie/ports";
import type { Invariant } from "@coterie/simulation";
import type { RegistersMember } from "./calls.ts";
import type { Inspectable } from "./watch.ts";

/** A running member, its host's clock, and a way to read by its lease. */
export interface LeaseHolder {
  readonly member: Inspectable;
  readonly clock: Clock;
  readonly read: (options: { readonly consistency: "lease"; readonly timeoutMs: number }) => Promise<unknown>;
}

/**
 * At the moment of each election, reads on every earlier leader. A read that succeeds there shows a lease that still holds, even
 * if no write has made it stale yet. The clocks must not stop.
 */
export function leasesEndFirst<Node>(holderOf: (node: Node) => LeaseHolder | undefined): Invariant<Node> {
  const leaders = new Map<NodeId, LeaseHolder & { readonly term: number }>();
  let wrong: string | undefined;
  return {
    name: "no leader is elected while another's lease holds",
    check(node, id) {
      const holder = holderOf(node);
      const { role, term = 0 } = holder?.member.inspect() ?? {};
      if (role !== "leader") leaders.delete(id);
      if (role !== "leader" || leaders.get(id)?.term === term) return wrong;
      leaders.set(id, { ...holder!, term });
      for (const [other, earlier] of leaders) {
        if (earlier.term >= term) continue;
        earlier.clock.wake(earlier.clock.now(), async () => {
          if (await holdsLease(earlier, earlier.term))
            wrong = `${id} leads term ${term}, and ${other} still reads by its lease of term ${earlier.term}`;
        });
      }
      return wrong;
    },
  };
}

/** Keeps a leader's lease in use. A follower keeps forgetting its leader and campaigning, so that only its promise protects the lease. */
export function contest(member: RegistersMember, { clock, random }: Host): void {
  const draws = random.fork("contest");
  const act = async (): Promise<void> => {
    if (member.inspect().role === "leader") await member.read("k1", { consistency: "lease" });
    else if (draws.float() < 0.7) member.forgetLeader();
    else member.campaign();
  };
  const repeat = (): void => {
    // The calls fail once the member has stopped.
    act().catch(() => {});
    clock.wake(clock.now() + draws.between(20, 300), repeat);
  };
  repeat();
}

async function holdsLease({ member, read }: LeaseHolder, term: number): Promise<boolean> {
  const leads = (): boolean => member.inspect().role === "leader" && member.inspect().term === term;
  if (!leads()) return false;
  return read({ consistency: "lease", timeoutMs: 1 }).then(leads, () => false);
}
