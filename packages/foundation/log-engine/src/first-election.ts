import type { Host } from "@coterie/node-kit";
import type { Consensus } from "./consensus.ts";

/** The pause between two attempts grows by this step, up to `pauseMsMax`. */
const stepMs = 5;
const pauseMsMax = 40;
const triesMax = 78;

/**
 * Shortens the first start of a group. A new group has no leader that could still be alive, so the voter with the lowest id does
 * not wait for an election timeout. It campaigns repeatedly, because the other voters may start a little later. If that voter is
 * down, or after three seconds, the usual timeouts decide.
 *
 * Call it on every member, right after the member is opened. Returns a function that stops it.
 */
export function hastenFirstElection(
  { id, clock }: Pick<Host, "id" | "clock">,
  member: Pick<Consensus<never, never, never, never>, "status" | "campaign">,
): () => void {
  let cancel = (): void => {};
  const attempt = (tries: number): void => {
    const { term, voters } = member.status();
    if (term > 0 || voters.toSorted()[0] !== id || tries === triesMax) return;
    member.campaign();
    cancel = clock.wake(clock.now() + Math.min(stepMs * (tries + 1), pauseMsMax), () => attempt(tries + 1));
  };
  attempt(0);
  return () => cancel();
}
